# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans for backups, restores and defragmenting."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.plugins.plugin_utils._pipeline.split_by_host import make_host_step
from ansible_collections.quorum.etcd.plugins.plugin_utils._pipeline.turn.module_calls import Timing, generate_step_calls
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    BACKUP,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    HostPlan,
    Plan,
    Source,
    as_decommissioned,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    DefragmentOptions,
    DestroyOptions,
    PrepareOptions,
    ProvideOptions,
    RestoreOptions,
    SnapshotOnController,
    SnapshotOnHost,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, options_of
from ansible_collections.quorum.etcd.tests.unit.simulation import make_desired

HOSTS = ["etcd1", "etcd2", "etcd3"]
SNAPSHOT = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db", time=1000.0, revision=5, version="3.6.16")
GIB = 1 << 30
HOST_PLAN = HostPlan(make_desired(1), local="/tmp/x/restore.db")


def order(made: Plan) -> list[tuple[str, list[str]]]:
    return [(turn.steps[0].action, [step.host for step in turn.steps]) for turn in made.turns]


def sized(scene: Scene, number: int, size: int, used: int) -> None:
    local = scene.observed[f"etcd{number}"].local
    assert local is not None
    assert local.status is not None
    scene.change(number, "local", status=dataclasses.replace(local.status, db_size=size, db_size_in_use=used))


def alarmed(scene: Scene, kind: str, number: int = 1) -> Scene:
    for each in (1, 2, 3):
        scene.change(each, "local", alarms=(Alarm(scene.ids[number], kind),))
    return scene


# --- backup ---


def test_a_follower_takes_the_backup() -> None:
    scene = Scene()
    (turn,) = scene.plan(operation=BACKUP).turns
    assert turn.steps[0].host != f"etcd{scene.leader}"


@pytest.mark.parametrize("operation", [BACKUP, DEFRAGMENT])
def test_without_quorum_there_is_neither_a_backup_nor_defragmenting(operation: str) -> None:
    assert Scene().down(1, 2).refusal(operation=operation) == {"no-healthy-member": ["etcd"]}


# --- defragment ---


def test_only_databases_with_much_free_space_are_defragmented() -> None:
    scene = Scene()
    assert scene.plan(operation=DEFRAGMENT).kind == "nothing"
    for number, used in ((1, GIB // 2), (2, GIB * 9 // 10), (3, GIB // 4)):
        sized(scene, number, GIB, used)
    made = scene.plan(operation=DEFRAGMENT)
    expected = sorted([1, 3], key=lambda number: number == scene.leader)
    assert order(made) == [(DEFRAGMENT, [f"etcd{number}"]) for number in expected]
    assert {step.options for turn in made.turns for step in turn.steps} == {DefragmentOptions()}


def test_a_full_cluster_is_compacted_defragmented_and_disarmed() -> None:
    made = alarmed(Scene(), "NOSPACE").plan(operation=DEFRAGMENT)
    options = [turn.steps[0].options for turn in made.turns]
    assert options == [DefragmentOptions(compact=True, disarm=disarm) for disarm in (False, False, True)]


def test_a_corrupt_member_is_replaced_not_defragmented() -> None:
    scene = alarmed(Scene(), "CORRUPT")
    for number in (1, 2, 3):
        sized(scene, number, GIB, 1)
    made = scene.plan(operation=DEFRAGMENT)
    assert "etcd1" not in [host for _action, hosts in order(made) for host in hosts]
    assert "etcd_replace_members=etcd1" in "\n".join(made.warnings)
    # the others are to get each other's names
    renamed = scene.set_desired(1, name="etcd2").set_desired(2, name="etcd1").plan(operation=DEFRAGMENT)
    assert "etcd_replace_members=etcd1" in "\n".join(renamed.warnings)


# --- destroy ---


def test_a_cluster_is_destroyed_only_if_it_is_named() -> None:
    refused = Scene().refused(operation=DESTROY)
    assert [one.code for one in refused.refusals] == ["destroy-unconfirmed"]
    assert "-e etcd_destroy=etcd." in refused.refusals[0].remedy
    refused = Scene().refused(operation=DESTROY, cluster="Büro 1, Süd")
    assert """-e '{etcd_destroy: ["Büro 1, Süd"]}'.""" in refused.refusals[0].remedy
    assert Scene().plan(operation=DESTROY, destroy=("other",)).kind == "nothing"
    made = Scene().plan(operation=DESTROY, destroy=("other", "etcd"))
    assert order(made) == [(DESTROY, HOSTS)]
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
    assert warning.startswith(f"member etcd1 ({scene.ids[1]}, http://10.0.0.1:2380) has no host in the inventory")


def test_a_proxy_of_another_tool_outlives_the_cluster() -> None:
    made = Scene().change(2, "files", unmanaged_proxy=True).plan(operation=DESTROY, destroy=("etcd",))
    assert made.warnings == ("etcd2 has etcd-proxy.service of another tool, which stays",)


def test_a_killed_run_is_run_again_for_the_hosts_that_are_left() -> None:
    scene = Scene()
    for host in ("etcd1", "etcd2"):
        scene.observed[host] = as_decommissioned(scene.observed[host])
    made = scene.plan(operation=DESTROY, destroy=("etcd",), delete_data=True)
    assert (order(made), made.warnings) == ([(DESTROY, ["etcd3"])], ())
    assert made.turns[0].steps[0].options == DestroyOptions(delete_data=True)
    scene.observed["etcd3"] = as_decommissioned(scene.observed["etcd3"])
    assert scene.plan(operation=DESTROY).kind == "nothing"


# --- restore ---


def test_a_serving_cluster_is_only_overwritten_if_that_is_allowed() -> None:
    scene = Scene()
    for number in (1, 2, 3):
        local: t.Any = scene.observed[f"etcd{number}"].local
        scene.change(number, "local", status=dataclasses.replace(local.status, revision=9))
    refused = scene.refused(operation=RESTORE, source=SNAPSHOT)
    assert [one.code for one in refused.refusals] == ["data-would-be-lost"]
    rehearsal = scene.plan(operation=RESTORE, source=SNAPSHOT, check_mode=True)
    assert "only a dry run" in rehearsal.warnings[0]
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    assert "revisions would be lost" in made.warnings[0]
    latest = scene.plan(operation=RESTORE, source=dataclasses.replace(SNAPSHOT, kind="moment"), allow_data_loss=True)
    assert "and at most" in latest.warnings[0]
    assert order(made) == [("provide", ["etcd2"]), ("prepare", HOSTS), (RESTORE, HOSTS), ("verify", ["etcd1"])]
    prepared = options_of(made.turns[1].steps, PrepareOptions)
    assert [options.rehearse for options in prepared] == [False, True, False]
    snapshots = [SnapshotOnController(), SnapshotOnHost(SNAPSHOT.place), SnapshotOnController()]
    assert [options.snapshot for options in prepared] == snapshots
    own = make_host_step("etcd1", made, 1, at_once=True)
    assert own is not None
    assert own.required_hosts == ("etcd2", "etcd3"), "without the snapshot, nothing is prepared"


@pytest.mark.parametrize(("kind", "made_there"), [("file", []), ("moment", [("provide", ["etcd2"])])])
def test_a_rehearsal_leaves_the_snapshot_where_it_is(kind: str, made_there: list[tuple[str, list[str]]]) -> None:
    """It may be a large database. The other hosts only need the space for it."""
    source = dataclasses.replace(SNAPSHOT, kind=kind, size=GIB)
    made = Scene().plan(operation=RESTORE, source=source, check_mode=True)
    assert order(made) == [*made_there, ("prepare", HOSTS), (RESTORE, HOSTS), ("verify", ["etcd1"])]
    calls = [next(generate_step_calls(HOST_PLAN, step, Timing())) for turn in made.turns[:-2] for step in turn.steps]
    assert not [call for call in calls if call.upload or call.fetch]
    assert [call.options.get("size") for call in calls[-3:]] == [GIB, None, GIB]


def test_the_snapshot_of_another_cluster_is_named() -> None:
    """Revisions of different clusters cannot be compared."""
    events = dataclasses.replace(SNAPSHOT, foreign="etcd (e1, events1)", revision=900_000_000)
    refused = Scene().refused(operation=RESTORE, source=events)
    assert "replaced with the data of ANOTHER CLUSTER, etcd (e1, events1)" in refused.refusals[0].reason
    assert "-" not in refused.refusals[0].reason
    refused = Scene().refused(operation=RESTORE, source=dataclasses.replace(events, foreign=""))
    assert "everything written since then would be lost" in refused.refusals[0].reason


def test_a_cluster_without_backups_of_its_own_is_shown_those_of_others() -> None:
    (refusal,) = Scene().refused(operation=RESTORE, source=Source(text="etcd (e1, events1), 5 min old")).refusals
    assert refusal.code == "snapshot-missing"
    assert "etcd (e1, events1), 5 min old" in refusal.reason
    assert "latest@ID" in refusal.remedy


def test_a_restore_that_a_killed_run_has_finished_is_recognised() -> None:
    """The servers start without the run. The restore adds revisions that are no writes."""
    scene = Scene()
    for number in (1, 2, 3):
        scene.change(number, "data", restored=int(SNAPSHOT.time) + 60)
    (refusal,) = scene.refused(operation=RESTORE, source=SNAPSHOT).refusals
    assert (refusal.code, "revisions" in refusal.reason) == ("data-would-be-lost", False)
    assert "quorum.etcd.site" in refusal.remedy


def test_restored_members_share_nothing_with_the_former_cluster() -> None:
    """Neither IDs nor a file for a first start: an interrupted restore would resume as an empty cluster."""
    scene = Scene()
    scene.change(2, clock=5000.0)
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    steps = made.turns[2].steps
    assert {step.member_id for step in steps}.isdisjoint(scene.ids.values())
    assert made.cluster_id == cluster_id(step.member_id for step in steps)
    assert [step.bootstrap for step in steps] == [{}, {}, {}]
    prepared = options_of(made.turns[1].steps, PrepareOptions)
    assert {options.revision_bump for options in prepared} == {10**9 + 4000 * 100_000}
    assert len({options.token for options in prepared}) == 1


def test_revisions_never_go_back() -> None:
    """Clients that watch from a higher revision would wait for it without an error."""
    scene = Scene()
    for number in (1, 2, 3):
        local = scene.observed[f"etcd{number}"].local
        assert local is not None
        assert local.status is not None
        scene.change(number, "local", status=dataclasses.replace(local.status, revision=3 * 10**9))
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    prepared = options_of(made.turns[1].steps, PrepareOptions)
    assert {options.revision_bump + SNAPSHOT.revision for options in prepared} == {4 * 10**9}


def test_the_leader_stops_last() -> None:
    scene = Scene()
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    waiting = [len(options.stop_after) for options in options_of(made.turns[2].steps, RestoreOptions)]
    assert waiting == [2 if host == f"etcd{scene.leader}" else 0 for host in HOSTS]


def test_data_that_is_left_may_be_newer_than_a_snapshot() -> None:
    refused = Scene().down(1, 2, 3).wipe(1, 3).refused(operation=RESTORE, source=SNAPSHOT)
    assert [(one.code, one.subject) for one in refused.refusals] == [("data-would-be-lost", "etcd2")]
    assert "survivors" in refused.refusals[0].remedy


@pytest.mark.parametrize("lost", ["hosts", "data"])
def test_an_interrupted_restore_of_what_was_lost_continues(lost: str) -> None:
    """Restored data that no server was started with holds nothing new."""
    scene = Scene().down(1, 2, 3)
    for number in (1, 2, 3):
        scene.change(number, "data", restored=1, last_term=2)
    assert scene.refusal(operation=RESTORE, source=SNAPSHOT) == {"data-would-be-lost": ["etcd1, etcd2, etcd3"]}
    for number in (1, 2, 3):
        if lost == "hosts":
            scene.change(number, "files", environment=None)
        else:
            scene.change(number, "data", last_term=1)
    assert scene.plan(operation=RESTORE, source=SNAPSHOT).kind == RESTORE


def test_survivors_are_for_a_cluster_without_quorum() -> None:
    left = dataclasses.replace(SNAPSHOT, kind="data")
    assert Scene().refusal(operation=RESTORE, source=left) == {"quorum-present": ["etcd"]}
    made = Scene().down(1, 2, 3).wipe(1, 3).plan(operation=RESTORE, source=left)
    assert made.turns[0].steps[0].options == ProvideOptions("data", "/srv/x.db", keep=True, download=True)


def test_a_moment_is_made_on_the_host_with_its_log() -> None:
    """Revisions grow by enough, though that of the moment is not known yet."""
    moment = dataclasses.replace(
        SNAPSHOT, kind="moment", place="/srv", revision=0, moment=1000.0, origin=Position("c1")
    )
    assert "everything written since then would be lost" in str(Scene().refused(operation=RESTORE, source=moment))
    made = Scene().plan(operation=RESTORE, source=moment, allow_data_loss=True)
    (step,) = made.turns[0].steps
    common = ProvideOptions("moment", "/srv", keep=True, download=True, wanted=WantedCluster(ids=("c1",)))
    assert (step.host, step.options) == ("etcd2", dataclasses.replace(common, moment=1000.0))
    latest = Scene().plan(operation=RESTORE, source=dataclasses.replace(moment, moment=0.0), allow_data_loss=True)
    assert latest.turns[0].steps[0].options == dataclasses.replace(common, complete=True)


def test_absent_hosts_may_still_serve() -> None:
    scene = Scene().down(1)
    scene.leave_out(2).leave_out(3)
    assert "hosts-missing" in scene.refusal(operation=RESTORE, source=SNAPSHOT)
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    assert order(made)[1:3] == [("prepare", ["etcd1"]), (RESTORE, ["etcd1"])]
    assert "etcd_replace_members=etcd2,etcd3" in "\n".join(made.warnings), "each alone would be refused"
    assert "whether etcd2, etcd3 has a later backup is not known" in made.warnings
    named = dataclasses.replace(SNAPSHOT, kind="controller")
    made = scene.plan(operation=RESTORE, source=named, allow_data_loss=True)
    assert "later backup" not in "\n".join(made.warnings), "somebody has chosen this one"


def test_a_snapshot_must_fit_and_exist() -> None:
    assert Scene().refusal(operation=RESTORE) == {"snapshot-missing": ["etcd"]}
    newer = dataclasses.replace(SNAPSHOT, version="3.7.3")
    refusal = Scene().refusal(operation=RESTORE, source=newer, allow_data_loss=True)
    assert refusal == {"snapshot-too-new": HOSTS}
    older = dataclasses.replace(SNAPSHOT, version="3.5.35")
    assert Scene().plan(operation=RESTORE, source=older, allow_data_loss=True).kind == RESTORE


def test_a_restored_database_must_fit_its_quota() -> None:
    """The present one may be full: that is a reason to restore."""
    large, scene = dataclasses.replace(SNAPSHOT, size=3 * GIB), Scene()
    refused = scene.refused(operation=RESTORE, source=large, allow_data_loss=True)
    assert {one.code for one in refused.refusals} == {"quota-exceeded"}
    assert str(3 * GIB + 3 * 2**19 + 1) in refused.remedy
    sized(scene, 1, 3 * GIB, GIB)
    small = dataclasses.replace(SNAPSHOT, size=GIB)
    assert scene.plan(operation=RESTORE, source=small, allow_data_loss=True).kind == RESTORE
