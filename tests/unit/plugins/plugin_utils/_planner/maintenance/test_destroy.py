# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the plan that destroys a cluster."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT, UNKNOWN, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedBackup,
    ObservedFirewall,
    ObservedProcess,
    ObservedZone,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.moved_data import MovedData
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.decommissioned import as_decommissioned
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DESTROY, RETENTION, Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import DestroyOptions, RetentionOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    warned,
    warned_hosts,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.snapshots.unrequested import add_snapshot


@pytest.mark.parametrize(
    ("firewall", "command"),
    [
        (ObservedFirewall("ufw"), "ufw delete allow 2379,2380/tcp"),
        (ObservedFirewall("firewalld", (2380,)), "firewall-cmd --permanent --remove-port=2379/tcp &&"),
        (ObservedFirewall("firewalld", (2379, 2380), (ObservedZone("work", ("10.0.0.2",)),)), "--zone=work"),
        (ObservedFirewall("ufw", (2379, 2380)), ""),
    ],
)
def test_open_ports_are_reported(firewall: ObservedFirewall, command: str) -> None:
    scene = Scene()
    scene.observed["etcd2"] = dataclasses.replace(scene.observed["etcd2"], firewall=firewall)
    warnings = scene.plan(operation=DESTROY, destroy=("etcd",)).warnings
    assert ["etcd2" in warning and command in warning for warning in warnings] == ([True] if command else [])


def test_a_cluster_is_destroyed_only_if_it_is_named() -> None:
    refused = Scene().refused(operation=DESTROY)
    assert [one.code for one in refused.refusals] == ["destroy-unconfirmed"]
    assert "-e etcd_destroy=etcd." in refused.refusals[0].remedy
    refused = Scene().refused(operation=DESTROY, cluster="Büro 1, Süd")
    assert """-e '{etcd_destroy: ["Büro 1, Süd"]}'.""" in refused.refusals[0].remedy
    assert Scene().plan(operation=DESTROY, destroy=("other",)).kind == "nothing"
    made = Scene().plan(operation=DESTROY, destroy=("other", "etcd"))
    assert actions(made) == [dict.fromkeys(("etcd1", "etcd2", "etcd3"), DESTROY)]
    assert {(step.decommission, step.options) for step in made.turns[0].steps} == {
        (True, DestroyOptions(delete_data=False))
    }


def test_no_member_of_a_destroyed_cluster_is_left_behind() -> None:
    scene = Scene().leave_out(2)
    assert scene.refusal(operation=DESTROY, destroy=("etcd",)) == {"hosts-missing": ["etcd"]}


def test_a_member_without_a_host_in_the_inventory_is_reported() -> None:
    scene = Scene()
    del scene.desired[0], scene.observed["etcd1"]
    (warning,) = scene.plan(operation=DESTROY, destroy=("etcd",)).warnings
    assert all(value in warning for value in ("etcd1", scene.ids[1], "http://10.0.0.1:2380"))


def test_a_proxy_of_another_tool_outlives_the_cluster() -> None:
    made = Scene().change(2, "files", unmanaged_proxy=True).plan(operation=DESTROY, destroy=("etcd",))
    assert warned_hosts(made) == [["etcd2"]]
    assert "etcd-proxy.service" in warned(made)


def test_an_interrupted_destruction_continues_on_the_remaining_hosts() -> None:
    scene = Scene()
    for host in ("etcd1", "etcd2"):
        scene.observed[host] = as_decommissioned(scene.observed[host])
    made = scene.plan(operation=DESTROY, destroy=("etcd",), delete_data=True)
    assert (actions(made), made.warnings) == ([{"etcd3": DESTROY}], ())
    assert made.turns[0].steps[0].options == DestroyOptions(delete_data=True)
    scene.observed["etcd3"] = as_decommissioned(scene.observed["etcd3"])
    assert scene.plan(operation=DESTROY).kind == "nothing"


@pytest.mark.parametrize(
    ("part", "changes"),
    [
        ("files", {"environment": {}}),
        ("files", {"proxy": True}),
        ("", {"process": ObservedProcess(7, "/etcd", {}, 0.0)}),
    ],
    ids=["configuration", "proxy", "process"],
)
def test_a_host_without_data_is_cleaned_up(part: str, changes: dict[str, t.Any]) -> None:
    made = Scene(formed=False).change(2, part, **changes).plan(operation=DESTROY, destroy=("etcd",))
    assert actions(made) == [{"etcd2": DESTROY}]


def test_a_url_without_a_port_has_no_firewall_rule() -> None:
    scene = Scene().set_desired(2, client_urls=("https://kv.example.com",)).change(2, firewall=ObservedFirewall("ufw"))
    assert warnings_with(scene.plan(operation=DESTROY, destroy=("etcd",)), "`ufw delete allow 2380/tcp`")


# Snapshots


def plan_destruction(scene: Scene, *, delete_data: bool = True, **options: t.Any) -> Plan:
    directories = dict.fromkeys(scene.observed, "/srv/backups")
    return scene.plan(operation=DESTROY, destroy=("etcd",), delete_data=delete_data, backup_dirs=directories, **options)


def list_snapshot_owners(made: Plan, host: str = "etcd1") -> set[tuple[str, str]]:
    (options,) = [step.options for step in made.turns[-1].steps if step.host == host]
    assert isinstance(options, DestroyOptions)
    return {(owner.cluster_id, owner.cluster) for owner in options.snapshot_owners}


@pytest.mark.parametrize("delete_data", [False, True])
def test_snapshots_go_only_with_the_data_and_the_others_are_named(delete_data: bool) -> None:
    scene = Scene()
    daily, upgrade, requested = (add_snapshot(scene, 1, suffix) for suffix in ("-default", "-before-3.7", ""))
    add_snapshot(scene, 2, "-default", cluster_id="c2")
    made = plan_destruction(scene, delete_data=delete_data)
    own = {(scene.observed["etcd1"].data.cluster_id, "etcd")}
    # A host without snapshots may take one before the plan is carried out.
    assert [list_snapshot_owners(made, host) for host in scene.observed] == [own if delete_data else set()] * 3
    assert {"/srv/backups" in step.reason for step in made.turns[0].steps} == {delete_data}
    assert warned_hosts(made) == [["etcd1"], ["etcd2"]]
    assert [name in warned(made) for name in (daily, upgrade, requested)] == [not delete_data, not delete_data, True]


@pytest.mark.parametrize(
    ("kind", "last_backup", "is_own"),
    [(REPLACEMENT, 900.0, True), (REPLACEMENT, 9000.0, False), (COPY, 900.0, False), (UNKNOWN, 900.0, False)],
    ids=["replaced", "still in use", "original of a copy", "original of a possible drill"],
)
def test_only_the_snapshots_of_a_replaced_cluster_count_as_the_past(
    kind: str, last_backup: float, is_own: bool
) -> None:
    scene = Scene()
    cluster_id, earlier_id = scene.observed["etcd1"].data.cluster_id, "cdf818194e3a8c32"
    branch = str(Branch(cluster_id, earlier_id, kind, 1000.0))
    scene.change_all("data", former_ids=(earlier_id,), branches=(branch,), restored=1000)
    scene.change(1, backup=ObservedBackup(time=last_backup, identity=Identity((earlier_id,))))
    name = add_snapshot(scene, 1, "-default", cluster_id=earlier_id)
    made = plan_destruction(scene)
    assert ((earlier_id, "etcd") in list_snapshot_owners(made), name in warned(made)) == (is_own, not is_own)


@pytest.mark.parametrize(("url", "is_own"), [("http://10.0.0.2:2380", True), ("http://10.9.0.2:2380", False)])
def test_another_name_is_an_earlier_name_unless_it_has_other_addresses(url: str, is_own: bool) -> None:
    scene = Scene()
    add_snapshot(scene, 1, "-default", cluster="other", peer_urls=(url,))
    assert any(name == "other" for _id, name in list_snapshot_owners(plan_destruction(scene))) == is_own


def test_a_host_without_data_loses_its_snapshots_while_the_cluster_can_be_identified() -> None:
    scene = Scene()
    scene.observed["etcd1"] = as_decommissioned(scene.observed["etcd1"])
    name = add_snapshot(scene, 1, "-default")
    made = plan_destruction(scene)
    assert (actions(made), made.warnings) == ([{"etcd1": RETENTION}, {"etcd2": DESTROY, "etcd3": DESTROY}], ())
    options = made.turns[0].steps[0].options
    assert isinstance(options, RetentionOptions)
    assert options.delete == (name,)


def test_the_snapshots_of_an_unidentified_cluster_stay_and_are_named() -> None:
    scene = Scene(formed=False)
    add_snapshot(scene, 1, "-default", cluster_id="c1")
    assert (plan_destruction(scene).kind, warned_hosts(plan_destruction(scene))) == ("nothing", [["etcd1"]])
    made = plan_destruction(scene.change(1, "files", environment={}))
    assert (list_snapshot_owners(made), warned_hosts(made)) == (set(), [["etcd1"]])


def test_an_unavailable_directory_is_named_and_left_alone() -> None:
    made = plan_destruction(Scene().change(2, backup=ObservedBackup(problem="/srv is not mounted.")))
    assert (list_snapshot_owners(made, "etcd2"), warned_hosts(made)) == (set(), [["etcd2"]])


def test_the_repository_and_the_previous_directory_are_named() -> None:
    schedule = ObservedSchedule(directory="/srv/previous", variables={"RESTIC_REPOSITORY": "s3:bucket"})
    made = plan_destruction(Scene().change_all(schedule=schedule))
    assert (len(warnings_with(made, "/srv/previous")), len(warnings_with(made, "s3:bucket"))) == (3, 1)


# Moved data

EARLIER_ID, OTHER_ID = "cdf818194e3a8c32", "0dd"


def list_deleted_paths(made: Plan) -> list[str]:
    options = (step.options for turn in made.turns for step in turn.steps)
    return [moved.path for each in options if isinstance(each, DestroyOptions) for moved in each.moved_data]


def destroy_plainly(scene: Scene, *others: MovedData, **note: t.Any) -> str:
    """Move the data of all hosts to ``/last``, give etcd1 further moved data, and return the cluster's ID."""
    cluster_id = scene.observed["etcd1"].data.cluster_id
    for number, (host, observed) in enumerate(list(scene.observed.items()), 1):
        last = MovedData("/last", observed.data.member_id, cluster_id, **note)
        scene.observed[host] = as_decommissioned(observed)
        scene.change(number, "internal", moved_data=(last, *(others if number == 1 else ())))
    return cluster_id


@pytest.mark.parametrize("delete_data", [False, True])
def test_own_moved_data_is_listed_and_other_moved_data_is_named(delete_data: bool) -> None:
    scene = Scene()
    own = MovedData("/own", "1f", scene.observed["etcd1"].data.cluster_id)
    others = (MovedData("/other", "1f", OTHER_ID), MovedData("/unknown"), MovedData("/link", obstacle="is a link"))
    made = plan_destruction(scene.change(1, "internal", moved_data=(own, *others)), delete_data=delete_data)
    assert list_deleted_paths(made) == (["/own"] if delete_data else [])
    assert ("/own" in made.turns[0].steps[0].reason, "/own" in warned(made)) == (delete_data, False)
    assert {moved.path in warned(made) for moved in others} == {delete_data}


@pytest.mark.parametrize("is_destroyed", [False, True])
@pytest.mark.parametrize(("kind", "is_own"), [(REPLACEMENT, True), (COPY, False), (UNKNOWN, False)])
def test_only_the_moved_data_of_a_replaced_cluster_counts_as_the_past(
    kind: str, is_own: bool, is_destroyed: bool
) -> None:
    scene, earlier = Scene(), MovedData("/earlier", "1f", EARLIER_ID)
    cluster_id = scene.observed["etcd1"].data.cluster_id
    branch = str(Branch(cluster_id, EARLIER_ID, kind, 1000.0))
    note: dict[str, t.Any] = {"former_ids": (EARLIER_ID,), "branches": (branch,), "restored": 1000}
    if is_destroyed:
        destroy_plainly(scene, earlier, **note)
    else:
        scene.change_all("data", **note).change(1, "internal", moved_data=(earlier,))
    made = plan_destruction(scene, recorded_ids=(cluster_id, EARLIER_ID))
    assert list_deleted_paths(made) == ["/earlier"] * is_own + ["/last"] * 3 * is_destroyed
    assert ("/earlier" in warned(made)) != is_own


def test_only_proven_data_at_a_guessed_path_is_deleted_or_named() -> None:
    scene = Scene()
    own = MovedData("/own", "1f", scene.observed["etcd1"].data.cluster_id, is_path_guessed=True)
    other = MovedData("/other", "1f", OTHER_ID, is_path_guessed=True)
    made = plan_destruction(scene.change(1, "internal", moved_data=(own, other)))
    assert (list_deleted_paths(made), "/other" in warned(made)) == (["/own"], False)
    destroy_plainly(scene, other)
    assert not list_deleted_paths(plan_destruction(scene, recorded_ids=(OTHER_ID,)))


def test_an_abandoned_restore_is_named_and_does_not_hide_the_past() -> None:
    scene = Scene()
    cluster_id = scene.observed["etcd1"].data.cluster_id
    scene.change_all("data", branches=(str(Branch(cluster_id, EARLIER_ID, REPLACEMENT, 1000.0)),))
    abandoned = MovedData("/abandoned", "2f", "ab", branches=(str(Branch("ab", cluster_id, REPLACEMENT, 2000.0)),))
    made = plan_destruction(
        scene.change(1, "internal", moved_data=(MovedData("/earlier", "1f", EARLIER_ID), abandoned))
    )
    assert (list_deleted_paths(made), "/abandoned" in warned(made)) == (["/earlier"], True)


@pytest.mark.parametrize(
    ("known", "is_disputed", "is_own"), [(3, False, True), (2, False, True), (1, False, False), (3, True, False)]
)
def test_a_database_without_a_wal_is_identified_by_its_members(known: int, is_disputed: bool, is_own: bool) -> None:
    scene = Scene()
    member_ids = [observed.data.member_id for observed in scene.observed.values()]
    database = MovedData("/database", listed_member_ids=(*member_ids[:known], *("e1", "e2")[: 3 - known]))
    disputing = [MovedData("/other", member_ids[0], OTHER_ID)] * is_disputed
    made = plan_destruction(scene.change(1, "internal", moved_data=(database, *disputing)))
    assert (list_deleted_paths(made), "/database" in warned(made)) == (["/database"] * is_own, not is_own)


def test_a_second_run_deletes_the_moved_data_and_the_snapshots_with_the_same_consent() -> None:
    scene = Scene()
    cluster_id = destroy_plainly(scene)
    add_snapshot(scene, 1, "-default", cluster_id=cluster_id)
    made = plan_destruction(scene, recorded_ids=(cluster_id,))
    assert (actions(made), made.warnings) == ([{"etcd1": RETENTION}, dict.fromkeys(scene.observed, DESTROY)], ())
    options: dict[str, t.Any] = {"operation": DESTROY, "delete_data": True, "recorded_ids": (cluster_id,)}
    assert list(scene.refusal(**options)) == ["destroy-unconfirmed"]
    assert plan_destruction(scene, delete_data=False, recorded_ids=(cluster_id,)).kind == "nothing"
    assert list(scene.leave_out(2).refusal(destroy=("etcd",), **options)) == ["hosts-missing"]


@pytest.mark.parametrize("recorded_ids", [(), (OTHER_ID,)], ids=["no record", "the record of another cluster"])
def test_nothing_is_deleted_unless_the_record_fits_the_moved_data(recorded_ids: tuple[str, ...]) -> None:
    scene = Scene()
    destroy_plainly(scene)
    add_snapshot(scene, 1, "-default", cluster_id=OTHER_ID)
    made = plan_destruction(scene, recorded_ids=recorded_ids)
    assert (made.kind, len(warnings_with(made, "/last"))) == ("nothing", 3)


def test_live_data_overrules_the_record() -> None:
    scene = Scene().change(1, "internal", moved_data=(MovedData("/other", "1f", OTHER_ID),))
    assert not list_deleted_paths(plan_destruction(scene, recorded_ids=(OTHER_ID,)))


def test_a_host_without_a_server_loses_its_moved_data_first() -> None:
    scene = Scene()
    moved = MovedData("/own", "1f", scene.observed["etcd1"].data.cluster_id)
    scene.observed["etcd1"] = as_decommissioned(scene.observed["etcd1"])
    made = plan_destruction(scene.change(1, "internal", moved_data=(moved,)))
    assert actions(made) == [{"etcd1": DESTROY}, {"etcd2": DESTROY, "etcd3": DESTROY}]
    assert [getattr(turn.steps[0].options, "only_moved_data", None) for turn in made.turns] == [True, False]


def test_data_that_a_run_cannot_identify_or_see_is_named() -> None:
    scene = Scene(formed=False).change(1, "data", state="incomplete").change(2, "data", missing_mounts=("/data",))
    made = plan_destruction(scene)
    assert (made.kind, sorted(warned_hosts(made))) == ("nothing", [["etcd1"], ["etcd2"]])
