# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the plan for the restore of a whole cluster."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, HostPlan, Plan, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    KeptSnapshot,
    PrepareOptions,
    ProvideOptions,
    RestoreOptions,
    SnapshotOnController,
    SnapshotOnHost,
    SnapshotSize,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import make_host_step
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Timing, generate_step_calls
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    bare,
    cases_of,
    options_of,
    warned,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired

HOSTS = ["etcd1", "etcd2", "etcd3"]
SNAPSHOT = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db", time=1000.0, revision=5, version="3.6.16")
GIB = 1 << 30
HOST_PLAN = HostPlan(make_desired(1), local="/tmp/x/restore.db")


def order(made: Plan) -> list[tuple[str, list[str]]]:
    return [(turn.steps[0].action, [step.host for step in turn.steps]) for turn in made.turns]


def test_a_serving_cluster_is_only_overwritten_if_that_is_allowed() -> None:
    scene = Scene()
    for number in (1, 2, 3):
        local: t.Any = scene.observed[f"etcd{number}"].local
        scene.change(number, "local", status=dataclasses.replace(local.status, revision=9))
    refused = scene.refused(operation=RESTORE, source=SNAPSHOT)
    assert [one.code for one in refused.refusals] == ["data-would-be-lost"]
    rehearsal = scene.plan(operation=RESTORE, source=SNAPSHOT, check_mode=True)
    assert warnings_with(rehearsal, "-e etcd_allow_data_loss=true")
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    assert re.findall(r"\d+", " ".join(made.warnings)) == ["9", "4"], (
        "the current revision, and the revisions that are lost"
    )
    latest = scene.plan(operation=RESTORE, source=dataclasses.replace(SNAPSHOT, kind="moment"), allow_data_loss=True)
    assert "most" in warned(latest), "the WAL archive may have later revisions"
    assert "most" not in warned(made)
    assert order(made) == [("provide", ["etcd2"]), ("prepare", HOSTS), (RESTORE, HOSTS), ("verify", ["etcd1"])]
    prepared = options_of(made.turns[1].steps, PrepareOptions)
    assert [options.rehearse for options in prepared] == [False, True, False]
    snapshots = [SnapshotOnController(), SnapshotOnHost(SNAPSHOT.place), SnapshotOnController()]
    assert [options.snapshot for options in prepared] == snapshots
    own = make_host_step("etcd1", made, 1, at_once=True)
    assert own is not None
    assert own.required_hosts == ("etcd2", "etcd3"), "without the snapshot, nothing is prepared"


@pytest.mark.parametrize(("kind", "made_there"), [("file", []), ("moment", [("provide", ["etcd2"])])])
def test_a_dry_run_does_not_copy_the_snapshot(kind: str, made_there: list[tuple[str, list[str]]]) -> None:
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
    (refusal,) = Scene().refused(operation=RESTORE, source=events).refusals
    assert cases_of(refusal) == {"data-would-be-lost/foreign"}
    assert events.foreign in refusal.reason


@pytest.mark.parametrize(("revision", "numbers"), [(0, ["9"]), (9, ["9", "0"]), (10, ["9"])])
def test_lost_revisions_are_only_counted_if_the_snapshot_has_an_earlier_revision(
    revision: int, numbers: list[str]
) -> None:
    source = dataclasses.replace(SNAPSHOT, revision=revision)
    (refusal,) = Scene().set_status(1, revision=9).refused(operation=RESTORE, source=source).refusals
    assert re.findall(r"\d+", refusal.reason) == numbers


def test_a_missing_snapshot_lists_the_backups_of_other_clusters() -> None:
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


def test_the_restored_revision_is_higher_than_the_current_revision() -> None:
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


def test_a_restore_is_refused_while_a_disk_may_have_newer_data() -> None:
    refused = Scene().down(1, 2, 3).wipe(1, 3).refused(operation=RESTORE, source=SNAPSHOT)
    assert [(one.code, one.subject) for one in refused.refusals] == [("data-would-be-lost", "etcd2")]
    assert "survivors" in refused.refusals[0].remedy


@pytest.mark.parametrize("lost", ["hosts", "data"])
def test_an_interrupted_restore_onto_empty_hosts_continues_without_consent(lost: str) -> None:
    """Restored data that no server was started with holds nothing new."""
    scene = Scene().down(1, 2, 3)
    for number in (1, 2, 3):
        scene.change(number, "data", restored=1, last_term=2)
    assert scene.refusal(operation=RESTORE, source=SNAPSHOT) == {"data-would-be-lost": ["etcd1, etcd2, etcd3"]}
    for number in (1, 2, 3):
        if lost == "hosts":  # Data that has served counts without the collection's files, too, as after unadopt.
            scene.change(number, "files", environment=None)
    assert "data-would-be-lost" in scene.refusal(operation=RESTORE, source=SNAPSHOT)
    scene.change_all("data", last_term=1)
    assert scene.plan(operation=RESTORE, source=SNAPSHOT).kind == RESTORE


def test_surviving_data_is_only_restored_without_a_quorum() -> None:
    left = dataclasses.replace(SNAPSHOT, kind="data")
    assert Scene().refusal(operation=RESTORE, source=left) == {"quorum-present": ["etcd"]}
    left = dataclasses.replace(left, wal_place="/var/lib/etcd/member/wal")
    made = Scene().down(1, 2, 3).wipe(1, 3).plan(operation=RESTORE, source=left)
    assert made.turns[0].steps[0].options == ProvideOptions(
        "data", "/srv/x.db", "/var/lib/etcd/member/wal", keep=True, download=True
    )


def test_a_point_in_time_is_restored_on_the_host_with_the_wal_archive() -> None:
    """Revisions grow by enough, though that of the moment is not known yet."""
    moment = dataclasses.replace(
        SNAPSHOT, kind="moment", place="/srv", revision=0, moment=1000.0, origin=Position("c1")
    )
    made = Scene().plan(operation=RESTORE, source=moment, allow_data_loss=True)
    (step,) = made.turns[0].steps
    common = ProvideOptions("moment", "/srv", keep=True, download=True, wanted=WantedCluster(ids=("c1",)))
    assert (step.host, step.options) == ("etcd2", dataclasses.replace(common, moment=1000.0))
    latest = Scene().plan(operation=RESTORE, source=dataclasses.replace(moment, moment=0.0), allow_data_loss=True)
    assert latest.turns[0].steps[0].options == dataclasses.replace(common, complete=True)


def test_a_restore_without_a_majority_of_the_hosts_needs_consent() -> None:
    scene = Scene().down(1)
    scene.leave_out(2).leave_out(3)
    assert "hosts-missing" in scene.refusal(operation=RESTORE, source=SNAPSHOT)
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    assert order(made)[1:3] == [("prepare", ["etcd1"]), (RESTORE, ["etcd1"])]
    assert "etcd_replace_members=etcd2,etcd3" in "\n".join(made.warnings), "each alone would be refused"
    assert warnings_with(made, "etcd2, etcd3", "backup")
    named = dataclasses.replace(SNAPSHOT, kind="controller")
    made = scene.plan(operation=RESTORE, source=named, allow_data_loss=True)
    assert not warnings_with(made, "backup"), "the user has chosen the snapshot"


def test_a_restore_needs_a_snapshot_that_the_desired_version_can_read() -> None:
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
    scene.set_status(1, db_size=3 * GIB, db_size_in_use=GIB)
    small = dataclasses.replace(SNAPSHOT, size=GIB)
    assert scene.plan(operation=RESTORE, source=small, allow_data_loss=True).kind == RESTORE


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_snapshot_on_the_controller_needs_no_host_to_provide_it(check_mode: bool) -> None:
    source = Source("controller", "a snapshot", "/srv/etcd.db", size=GIB)
    made = Scene(formed=False).plan(operation=RESTORE, source=source, check_mode=check_mode)
    others = SnapshotSize(GIB) if check_mode else SnapshotOnController()
    prepared = options_of(made.turns[0].steps, PrepareOptions)
    assert [options.snapshot for options in prepared] == [SnapshotOnController(), others, others]


def test_the_first_host_reads_a_restic_repository() -> None:
    made = Scene(formed=False).plan(operation=RESTORE, source=Source("restic", "the repository"))
    assert order(made)[0] == ("provide", ["etcd1"])
    assert options_of(made.turns[1].steps, PrepareOptions)[0].snapshot == KeptSnapshot()


@pytest.mark.parametrize(("clock", "complete"), [(1000.0, True), (1001.0, False)])
def test_a_wal_archive_is_only_complete_if_it_reaches_the_present(clock: float, complete: bool) -> None:
    source = dataclasses.replace(SNAPSHOT, kind="moment")
    made = Scene(formed=False).change(1, clock=clock).plan(operation=RESTORE, source=source)
    assert [options.complete for options in options_of(made.turns[0].steps, ProvideOptions)] == [complete]


def test_without_a_leader_no_member_waits_for_the_others_to_stop() -> None:
    made = Scene(formed=False).plan(operation=RESTORE, source=SNAPSHOT)
    assert options_of(made.turns[2].steps, RestoreOptions) == [RestoreOptions()] * 3


def test_the_leader_stops_last_wherever_it_is_in_the_inventory() -> None:
    scene = Scene()
    for number in (1, 2, 3):
        scene.set_status(number, leader_id=scene.ids[3])
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    assert [len(options.stop_after) for options in options_of(made.turns[2].steps, RestoreOptions)] == [0, 0, 2]


def test_a_restore_from_before_the_snapshot_is_not_an_interrupted_restore() -> None:
    scene = Scene().change_all("data", restored=int(SNAPSHOT.time))
    assert scene.refusal_cases(operation=RESTORE, source=SNAPSHOT) == {"data-would-be-lost/revisions"}


def test_unmanaged_data_that_was_not_restored_may_be_newer_than_a_snapshot() -> None:
    scene = bare(Scene().down(1).wipe(2, 3), 1)
    assert scene.refusal(operation=RESTORE, source=SNAPSHOT) == {"data-would-be-lost": ["etcd1"]}


def test_only_a_schedule_that_the_user_has_asked_for_gets_a_base_snapshot() -> None:
    scene = Scene().change(1, schedule=ObservedSchedule(default=True)).change(2, schedule=ObservedSchedule())
    made = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True)
    assert [each.publishes_base for each in options_of(made.turns[2].steps, RestoreOptions)] == [False, True, False]
