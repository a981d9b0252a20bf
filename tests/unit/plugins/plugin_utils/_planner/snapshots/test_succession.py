# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore records the members that it leaves behind, and later runs watch their addresses."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import address_of
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    FenceRecord,
    ObservedFence,
    ServerAtLeftBehindAddress,
    StoredMember,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.left_behind_members import find_left_behind_members
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Plan, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import PrepareOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.planned_remedies import (
    PlannedMember,
    PlannedRemedies,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import describe_failure
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary, format_summary
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.outcome import describe_outcome, list_reports
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    steps_of,
    warned,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

CODE = "previous-cluster-running"
PREVIOUS_ID = "9"
LOST_ADDRESS = address_of(peer_url(4))
RECORD = FenceRecord({"etcd4": peer_url(4)}, (PREVIOUS_ID,), unfenced=(LOST_ADDRESS,))
MEMBERS = tuple(StoredMember(f"etcd{number}", peer_url(number)) for number in (1, 2, 3))
NAMED_URL = "http://etcd2.example.com:2380"


@pytest.fixture(autouse=True)
def _find_tokens_quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)


def with_one_survivor(members: t.Sequence[StoredMember] = MEMBERS) -> Scene:
    """Return a cluster of three members, of which only etcd1 is left in the inventory."""
    scene = Scene().down(2, 3).change(1, "internal", stored_members=tuple(members))
    del scene.desired[1:], scene.observed["etcd2"], scene.observed["etcd3"]
    return scene


def restore(scene: Scene, *, fencing: bool = False, declared: str = "", **source: t.Any) -> Plan:
    hosts = lineage.Trace(Identity(tuple(filter(None, scene.observed["etcd1"].data.ids))))
    values = {"kind": "data", "host": "etcd1", "restore": lineage.Restore(declared, hosts), **source}
    return scene.plan(operation=RESTORE, source=Source(**values), fencing=fencing, allow_data_loss="kind" in source)


def preparation(made: Plan) -> PrepareOptions:
    return next(step.options for step in steps_of(made) if isinstance(step.options, PrepareOptions))


def list_left_behind(made: Plan) -> list[tuple[str, str]]:
    return [(member.label, member.address) for member in preparation(made).left_behind]


def restored(*servers: ServerAtLeftBehindAddress, record: FenceRecord = RECORD) -> Scene:
    return Scene().change_all("internal", record_without_fencing=record, servers_at_left_behind_addresses=servers)


def status_of(scene: Scene) -> ClusterStatus:
    return cluster_status("etcd", scene.observed, {}, {host: host for host in scene.observed})


def test_the_plan_and_the_summary_name_members_that_are_not_in_the_inventory() -> None:
    made = restore(with_one_survivor())
    (step,) = [step for step in steps_of(made) if step.action == "prepare"]
    summary = format_summary(Summary("cluster etcd", reports=tuple(list_reports(step, {}, "", "etcd"))))

    assert preparation(made).succession.record.members == {"etcd2": peer_url(2), "etcd3": peer_url(3)}
    for text in (warned(made), summary):
        assert all(address_of(peer_url(number)) in text for number in (2, 3))
        assert "etcd_remove_members=etcd2,etcd3" in text


def test_an_address_that_a_new_member_has_taken_is_not_lost() -> None:
    members = (MEMBERS[0], StoredMember("etcd2", NAMED_URL, ("10.7.0.2",)), StoredMember("old", peer_url(4)))
    scene = with_one_survivor(members).more(4, 5).change(5, "system", addresses=("10.7.0.2",))
    assert preparation(restore(scene)).succession.record == FenceRecord()


def test_a_reused_host_name_does_not_hide_the_previous_machine() -> None:
    scene = with_one_survivor((MEMBERS[0], StoredMember("etcd2", NAMED_URL, ("10.7.0.9",))))
    scene.more(2).set_desired(2, peer_urls=(NAMED_URL,))
    assert list_left_behind(restore(scene)) == []
    made = restore(scene, earlier_ip_addresses={"etcd2.example.com": ("10.7.0.2",)})
    assert list_left_behind(made) == [("10.7.0.2:2380", "10.7.0.2:2380")]


def test_a_member_that_only_outdated_data_lists_was_removed_normally() -> None:
    scene = Scene().down(1, 2, 3).change_all("internal", stored_members=MEMBERS)
    scene.change(3, "internal", stored_members=(*MEMBERS, StoredMember("etcd4", peer_url(4))))
    scene.change_all("data", last_index=20).change(3, "data", last_index=10)
    assert list_left_behind(restore(scene)) == []


def test_a_second_restore_keeps_the_members_that_were_lost_before() -> None:
    made = restore(with_one_survivor().change(1, "internal", record_without_fencing=RECORD))
    assert [label for label, _address in list_left_behind(made)] == ["etcd2", "etcd3", "etcd4"]
    assert PREVIOUS_ID in preparation(made).succession.record.former_ids


@pytest.mark.parametrize(
    ("had_fencing", "fencing", "url", "is_promised"),
    [
        (True, True, peer_url(1), True),
        (False, True, peer_url(1), False),
        (True, False, peer_url(1), False),
        (True, True, "http://10.7.0.1:2380", False),
    ],
)
def test_fencing_is_only_promised_if_it_can_work(had_fencing: bool, fencing: bool, url: str, is_promised: bool) -> None:
    scene = with_one_survivor().change(1, fence=ObservedFence() if had_fencing else None)
    made = restore(scene.set_desired(1, peer_urls=(url,)), fencing=fencing)
    assert {member.is_fenced for member in preparation(made).left_behind} == {is_promised}
    assert ("fencing" in warned(made)) == is_promised


def test_surviving_data_takes_precedence_over_the_snapshot() -> None:
    assert not preparation(restore(with_one_survivor(), kind="file")).succession.reads_snapshot


@pytest.mark.parametrize("declared", ["", COPY, REPLACEMENT])
def test_blank_hosts_leave_the_members_to_the_snapshot(declared: str) -> None:
    succession = preparation(restore(Scene(formed=False), kind="file", declared=declared)).succession
    assert (succession.reads_snapshot, succession.relation, succession.record) == (True, declared, FenceRecord())


@pytest.mark.parametrize(
    "servers",
    [
        (),
        (ServerAtLeftBehindAddress(LOST_ADDRESS, "abc"),),
        (ServerAtLeftBehindAddress(LOST_ADDRESS, rejection="no TLS"),),
    ],
    ids=["silence", "unrelated", "unidentified"],
)
def test_anything_but_the_previous_cluster_is_only_a_note(servers: tuple[ServerAtLeftBehindAddress, ...]) -> None:
    status = status_of(restored(*servers))
    assert CODE not in describe_failure([status])
    assert [LOST_ADDRESS in note for note in status.fencing] == [True] * (1 + len(servers))


def test_a_returned_member_is_a_finding_until_it_has_joined() -> None:
    scene = restored(ServerAtLeftBehindAddress(LOST_ADDRESS, PREVIOUS_ID))
    (found,) = [found for found in status_of(scene).findings if found.code == CODE]
    assert CODE in describe_failure([status_of(scene)])
    assert mentions(found.remedy, "a quorum", "-e etcd_replace_members=etcd4")

    data = dataclasses.replace(scene.observed["etcd1"].data, cluster_id=PREVIOUS_ID, member_id="abc")
    scene.more(4).change(4, data=data).change(4, "files", environment=scene.desired[-1].environment)
    made = scene.plan(replace=("etcd4",))
    assert actions(made) == [{"etcd4": "join"}, dict.fromkeys(("etcd1", "etcd2", "etcd3"), "sync_files")]
    assert made.fence_record == FenceRecord()
    assert CODE not in describe_failure([status_of(restored(record=made.fence_record))])

    members = [PlannedMember(host, host, observed) for host, observed in scene.observed.items()]
    assert PlannedRemedies(members, [{"code": "member-add", "hosts": ["etcd4"]}]).covers(found)
    assert not PlannedRemedies(members).covers(found)


@pytest.mark.parametrize("has_files", [False, True])
@pytest.mark.parametrize("address", [LOST_ADDRESS, "10.7.0.4:2380"], ids=["peer URL", "host"])
def test_a_returned_machine_that_becomes_a_proxy_is_forgotten(address: str, has_files: bool) -> None:
    record = FenceRecord({"etcd4": f"http://{address}"}, (PREVIOUS_ID,), unfenced=(address,))
    scene = restored(record=record).more(4).change(4, "system", addresses=("10.7.0.4",))
    scene.change(4, "files", environment=scene.desired[-1].environment if has_files else None)
    made = scene.plan(size=3, replace=("etcd4",))
    assert (made.proxies, made.fence_record) == (("etcd4",), FenceRecord())


def test_a_proxy_does_not_hide_a_left_behind_member_that_may_still_be_on_its_machine() -> None:
    with_other_instance = restored(ServerAtLeftBehindAddress(LOST_ADDRESS, PREVIOUS_ID)).more(4)
    without_disk = restored().more(4).change(4, "data", missing_mounts=("/var/lib/etcd",))
    for scene in (with_other_instance, without_disk):
        made = scene.plan(size=3)
        assert (made.proxies, made.fence_record) == (("etcd4",), RECORD)


def test_a_survivor_that_the_previous_cluster_still_lists_counts_as_checked() -> None:
    scene = Scene()
    scene.observed["etcd1"] = Scene(1).observed["etcd1"]
    del scene.observed["etcd3"]
    status = status_of(scene)
    assert len(status.parts) == 2
    assert [host for host in ("etcd1", "etcd2", "etcd3") if host in " ".join(map(str, status.not_checked))] == ["etcd3"]


def test_the_remedy_never_replaces_a_current_member() -> None:
    record = dataclasses.replace(RECORD, members={"etcd2": peer_url(4)})
    found = status_of(restored(ServerAtLeftBehindAddress(LOST_ADDRESS, PREVIOUS_ID), record=record)).findings[0]
    assert "-e etcd_replace_members=etcd2-returned" in found.remedy


def test_an_address_at_which_the_cluster_itself_answers_is_not_lost() -> None:
    scene = restored(ServerAtLeftBehindAddress(LOST_ADDRESS, Scene().observed["etcd1"].data.cluster_id))
    assert find_left_behind_members(scene.observed.values()) == []


def test_a_named_member_is_forgotten_without_a_restart() -> None:
    assert restored().plan().kind == "nothing"
    made = restored().plan(remove=("etcd4",))
    assert (made.fence_record, made.notes) == (FenceRecord(), ())
    assert made.targets.forgotten_addresses == (LOST_ADDRESS,)
    assert {step.action for step in steps_of(made)} == {"sync_files"}


@pytest.mark.parametrize("fencing", [False, True])
def test_a_member_that_was_lost_without_fencing_blocks_nothing(fencing: bool) -> None:
    scene = restored(record=dataclasses.replace(RECORD, members={**RECORD.members, "etcd1": peer_url(1)}))
    assert scene.plan(remove=("etcd1",), fencing=fencing).turns
    assert [member.is_fenced for member in find_left_behind_members(scene.observed.values())] == [False]


@pytest.mark.parametrize("rejects_login", [False, True])
def test_the_summary_repeats_that_the_data_rejects_the_login(rejects_login: bool) -> None:
    (step,) = [step for step in steps_of(restore(with_one_survivor())) if step.action == "prepare"]
    result = {"revision": 1, "rejects_login": rejects_login}
    reports = list_reports(step, result, describe_outcome("etcd", step, result), "etcd")
    assert any("LOGIN" in report for report in reports) == rejects_login


@pytest.mark.parametrize(
    ("is_blank", "declared", "is_named"),
    [(True, "", True), (True, COPY, False), (True, REPLACEMENT, False), (False, "", False)],
)
def test_the_plan_of_a_possible_drill_names_the_option(is_blank: bool, declared: str, is_named: bool) -> None:
    made = restore(Scene(formed=False) if is_blank else with_one_survivor(), kind="file", declared=declared)
    assert ("-e etcd_restore_as=replacement" in warned(made)) is is_named


@pytest.mark.parametrize("declared", ["", REPLACEMENT])
def test_only_a_declared_replacement_takes_the_members_in_the_backup_for_gone(declared: str) -> None:
    made = restore(Scene(formed=False), kind="file", declared=declared)
    step = next(step for step in steps_of(made) if step.action == "prepare")
    result = {"lost_members": [{"name": "etcd4", "address": LOST_ADDRESS, "peer_address": LOST_ADDRESS}]}
    (report,) = list_reports(step, result, "", "etcd")
    assert ("drill" in report) is not bool(declared)
