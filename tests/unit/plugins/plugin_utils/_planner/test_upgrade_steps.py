# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades over several minor versions."""

from __future__ import annotations

import dataclasses
import random
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedBackup
from ansible_collections.quorum.etcd.plugins.module_utils._core.unrequested_snapshots import BEFORE, Origin
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import (
    MINOR_VERSIONS,
    list_serious_bugs,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import with_name
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import plan_text
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import BackupDestination, BackupOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.upgrade_steps import (
    list_intermediate_versions,
    plan_upgrade_steps,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    OLD,
    OPTIONS,
    Scene,
    actions,
    mixed,
    steps_of,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.upgrade_scenes import planned
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, refusals_by_code, run

ETCD_3_5, ETCD_3_6, ETCD_3_7 = (str(MINOR_VERSIONS[line].recommended) for line in ("3.5", "3.6", "3.7"))
STEPS = ("3.5.35", "3.6.16", "3.7.3")


@pytest.mark.parametrize(
    ("oldest", "desired", "through", "versions"),
    [
        ("3.4.45", ETCD_3_7, (), [ETCD_3_5, ETCD_3_6]),
        ("3.4.45", "3.6.11", (), [ETCD_3_5]),
        ("3.4.45", ETCD_3_5, (), []),
        (ETCD_3_5, ETCD_3_6, (), []),
        ("3.5.18", ETCD_3_5, (), []),
        (ETCD_3_7, ETCD_3_5, (), []),
        # too old for the next minor version
        ("3.5.18", ETCD_3_6, (), [ETCD_3_5]),
        ("3.5.18", ETCD_3_7, (), [ETCD_3_5, ETCD_3_6]),
        ("3.6.1", ETCD_3_7, (), [ETCD_3_6]),
        ("3.5.26", ETCD_3_6, (), []),
        ("3.5.18", ETCD_3_6, ("3.5.26",), ["3.5.26"]),
        # a mirror has a selection
        ("3.4.45", ETCD_3_7, ("3.6.14", "3.5.30", "3.5.33"), ["3.5.33", "3.6.14"]),
        ("3.4.45", ETCD_3_7, ("3.6.14",), [ETCD_3_5, "3.6.14"]),
        ("3.4.45", ETCD_3_7, ("3.5.1", "3.6.14"), ["3.5.1", "3.6.14"]),
        (ETCD_3_5, "3.9.0", (), [ETCD_3_6, ETCD_3_7]),
    ],
)
def test_an_upgrade_goes_through_each_minor_version(
    oldest: str, desired: str, through: tuple[str, ...], versions: list[str]
) -> None:
    way = list_intermediate_versions(Version.parse(oldest), Version.parse(desired), map(Version.parse, through))
    assert list(map(str, way)) == versions


def refused(scene: Scene, *versions: str, **options: t.Any) -> dict[str, list[str]]:
    with pytest.raises(PlanRefused) as caught:
        planned(scene, *versions, **options)
    return refusals_by_code(caught.value)


def test_every_step_is_planned_and_begins_with_a_snapshot() -> None:
    made = planned(Scene(version="3.4.45"), *STEPS)
    assert len(made.later) == 2
    for part in (made, *made.later):
        first, *others = (turn for turn in actions(part) if "retention" not in turn.values())
        assert list(first.values()) == ["backup"]
        assert sorted(host for turn in others for host in turn) == ["etcd1", "etcd2", "etcd3"]
        assert {action for turn in others for action in turn.values()} == {"restart"}
    backup = made.turns[0].steps[0]
    assert backup.options == BackupOptions(
        BackupDestination(f"/srv/{backup.host}", "/etc/etcd", "etcd"), Origin(BEFORE, "3.5")
    )
    lines = plan_text(made).splitlines()
    assert lines[0].endswith("3.5.35, 3.6.16, 3.7.3")
    assert sum(line.startswith("  step 3, turn ") for line in lines) == 5


def test_later_rounds_of_a_run_show_what_is_left() -> None:
    made = planned(Scene(version="3.5.35"), *STEPS[1:], again=True)
    assert re.findall(r"3[.\d]+", " ".join(made.notes)) == ["3.6.16", "3.7.3"]
    assert made.later == ()
    last = planned(Scene(version="3.6.16"), *STEPS[2:], again=True)
    assert re.findall(r"3[.\d]+", " ".join(last.notes)) == ["3.7.3"]
    assert [list(turn.values()) for turn in actions(last)] == [["backup"], *[["restart"]] * 3, ["retention"]]


@pytest.mark.parametrize(
    ("versions", "desired", "cluster", "target", "has_snapshot"),
    [
        pytest.param(["3.6.16"] * 3, "3.7.3", "3.6.0", "", True, id="upgrade"),
        pytest.param(["3.6.16"], "3.7.3", "3.6.0", "", True, id="one member"),
        pytest.param(["3.7.3"] * 3, "3.6.16", "3.7.0", "", True, id="downgrade"),
        pytest.param(["3.6.16"] * 3, "3.6.18", "3.6.0", "", False, id="patch release"),
        pytest.param(["3.7.3", "3.6.16", "3.6.16"], "3.7.3", "3.6.0", "", False, id="resumed upgrade"),
        pytest.param(["3.7.3", "3.6.16", "3.6.16"], "3.6.16", "3.6.0", "", False, id="revert"),
        pytest.param(["3.7.3"] * 3, "3.6.16", "3.6.0", "", False, id="revert before the cluster version rises"),
        pytest.param(["3.7.3"] * 3, "3.6.16", "3.7.0", "3.6.0", False, id="resumed downgrade"),
    ],
)
@pytest.mark.parametrize("skips", [False, True])
def test_a_new_change_of_the_minor_version_begins_with_a_snapshot(
    versions: list[str], desired: str, cluster: str, target: str, has_snapshot: bool, skips: bool
) -> None:
    scene = mixed(*versions, desired=desired, cluster=cluster, target=target)
    made = planned(scene, desired, allow_downgrade=True, skip_version_snapshot=skips)
    done = [step.action for step in steps_of(made)]
    assert "restart" in done
    assert (done[0] == "backup") == ("backup" in done) == (has_snapshot and not skips)


def test_a_later_round_without_changes_takes_no_snapshot() -> None:
    assert planned(Scene(version="3.7.3"), "3.7.3", again=True).kind == "nothing"


def test_a_stopped_member_changes_its_version_without_a_snapshot_if_other_hosts_are_unknown() -> None:
    scene = Scene().down(1).leave_out(2).leave_out(3)
    assert "backup" not in str(actions(planned(scene, "3.7.3")))


@pytest.mark.parametrize(
    ("scene", "versions", "named"),
    [
        pytest.param(lambda: Scene(version="3.6.18"), ["3.7.3"], ["3.7.3"], id="upgrade"),
        pytest.param(lambda: Scene(formed=False), ["3.5.16"], ["3.5.16"], id="new cluster"),
        pytest.param(lambda: Scene(version="3.5.35"), ["3.6.16", ETCD_3_7], ["3.6.16"], id="intermediate release"),
        pytest.param(lambda: Scene(version="3.6.16"), [ETCD_3_7], [], id="no known bug"),
        pytest.param(lambda: Scene(version="3.7.3").more(4), ["3.7.3"], [], id="left to the finding"),
    ],
)
def test_the_plan_names_the_known_bugs_of_new_releases(
    scene: t.Callable[[], Scene], versions: list[str], named: list[str]
) -> None:
    warnings = [note.text for note in planned(scene(), *versions).finding_notes if note.code == "release-has-bugs"]
    assert [text.split()[1] for text in warnings] == named
    for text, version in zip(warnings, named):
        assert all(bug.summary in text for bug in list_serious_bugs(Version.parse(version)))


def test_a_scheduled_backup_ends_the_last_step_only() -> None:
    scene = Scene(version="3.5.35")
    taken = ObservedBackup(path="/var/backups/etcd/a.db", time=1.0, version="3.5.35", scheduled=True)
    for number in (1, 2, 3):
        scene.change(number, backup=taken)
    made = planned(scene, *STEPS[1:])
    ends = [[set(turn.values()) for turn in actions(part)[-2:]] for part in (made, *made.later)]
    assert ends == [[{"restart"}, {"restart"}], [{"backup"}, {"retention"}]]


@pytest.mark.parametrize(
    "last_backup", ["", "3.6.16", "3.7.3"], ids=["none", "before the upgrade", "after the upgrade"]
)
def test_the_first_snapshot_of_a_downgrade_is_followed_by_one_of_the_older_version(last_backup: str) -> None:
    backup = ObservedBackup(path="/var/backups/etcd/a.db" if last_backup else "", version=last_backup, scheduled=True)
    first, *later = actions(planned(Scene(version="3.7.3").change_all(backup=backup), "3.6.16", allow_downgrade=True))
    (writer,) = first
    assert first[writer] == "backup"
    assert [turn[writer] for turn in later if writer in turn] == ["restart", "backup", "retention"]


def test_a_downgrade_without_a_schedule_takes_no_second_snapshot() -> None:
    turns = actions(planned(Scene(version="3.7.3"), "3.6.16", allow_downgrade=True))
    assert [list(turn.values()) for turn in turns[-2:]] == [["restart"], ["retention"]]


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"v2_keys": True}, "v2-data-left"),
        ({"v2_writes": True}, "v2-data-left"),
        ({"problem": "no"}, "data-unreadable"),
    ],
)
def test_what_a_later_step_would_refuse_is_refused_before_the_first(changes: dict[str, t.Any], code: str) -> None:
    scene = Scene(version="3.4.45").change(2, "data", **changes)
    assert refused(scene, *STEPS) == {code: ["etcd2"]}


def test_all_reasons_are_given_at_once() -> None:
    scene = Scene(version="3.4.45").change(2, "data", v2_keys=True)
    found = refused(scene, *STEPS, users=True)
    assert found == {"upgrade-with-authentication": ["etcd1", "etcd2", "etcd3"], "v2-data-left": ["etcd2"]}


def test_an_intermediate_release_that_is_too_old_for_the_next_step_is_refused() -> None:
    assert refused(Scene(version="3.4.45"), "3.5.1", "3.6.16") == {"release-too-old": ["etcd1", "etcd2", "etcd3"]}


def test_all_members_must_take_part() -> None:
    scene = Scene(4, version="3.4.45").leave_out(4)
    assert refused(scene, *STEPS) == {"member-not-upgraded": ["etcd4"]}
    assert planned(scene, *STEPS, remove=("etcd4",)).later
    assert planned(scene, STEPS[0]).kind == "converge"
    stranger = Member("ee", "old", ("http://10.0.0.9:2380",), ("http://10.0.0.9:2379",))
    scene = Scene(version="3.4.45")
    assert refused(scene.members(*scene.listed, stranger), *STEPS) == {"member-not-upgraded": ["old"]}
    rebooting = Scene(5, version="3.4.45").down(5).change(5, "service", away=2e9)
    assert refused(rebooting, *STEPS) == {"member-not-upgraded": ["etcd5"]}


def test_a_host_joins_in_the_first_step() -> None:
    made = planned(Scene(version="3.5.35").more(4), *STEPS[1:])
    assert {"etcd4": "join"} in actions(made)
    assert [{"etcd4": "restart"} in actions(part) for part in made.later] == [True]


def test_a_member_that_leaves_does_not_come_back() -> None:
    made = planned(Scene(4, version="3.5.35"), *STEPS[1:], remove=("etcd4",))
    assert {"etcd4": "remove"} in actions(made)
    assert "etcd4" not in str(actions(made.later[0]))


@pytest.mark.long
@pytest.mark.parametrize("size", [1, 3, pytest.param(5, marks=pytest.mark.long)])
def test_an_upgrade_interrupted_anywhere_can_be_continued(size: int) -> None:
    """Each run finds the way anew, from what the members run by then."""
    for seed in range(30):
        chance = random.Random(seed)
        world = World(size, chance)
        numbers = range(1, size + 1)
        assert run(world, [make_desired(number, version="3.5.18") for number in numbers], OPTIONS) == "bootstrap"
        identity = world.hosts[0].data.cluster if world.hosts[0].data else ""
        taken: list[str] = []
        for _run in range(40):
            present = [shown.version for host in world.hosts for shown in [world.observe(host)]]
            oldest = min(version for version in present if version is not None)
            way = [*map(str, list_intermediate_versions(oldest, Version.parse("3.7.3"))), "3.7.3"]
            budget = chance.choice([None, chance.randint(0, 12)])
            world.monitor(identity)
            result = run(world, [make_desired(number, version=way[0]) for number in numbers], OPTIONS, budget)
            taken.append(f"{way[0]} {result}")
            if taken[-1] == "3.7.3 nothing":
                break
        assert taken[-1] == "3.7.3 nothing", (seed, taken)
        assert {host.data.cluster for host in world.hosts if host.data} == {identity}
        assert world.write()


def test_proxies_stay_proxies_in_later_steps() -> None:
    made = planned(Scene(version="3.4.45").more(4), *STEPS, size=3)
    assert [part.proxies for part in (made, *made.later)] == [("etcd4",)] * 3


def test_a_member_that_is_down_is_started_in_the_first_step() -> None:
    assert {"etcd2": "start"} in actions(planned(Scene(version="3.5.35").down(2), *STEPS[1:]))


@pytest.mark.parametrize("lose_host", [Scene.leave_out, Scene.drop], ids=["unreachable", "not in the inventory"])
def test_a_cold_start_without_a_member_needs_no_consent_and_forecasts_no_upgrade(
    lose_host: t.Callable[[Scene, int], Scene],
) -> None:
    plan = planned(lose_host(Scene(version=STEPS[0]).down(1, 2, 3), 3), *STEPS)
    assert (actions(plan), plan.later) == ([{"etcd1": "start", "etcd2": "start"}], ())


def test_a_cold_start_of_all_members_forecasts_the_upgrade() -> None:
    assert len(planned(Scene(version=STEPS[0]).down(1, 2, 3), *STEPS).later) == 2


def test_a_member_that_runs_again_after_it_was_drained_is_upgraded() -> None:
    assert planned(Scene(version="3.5.35").change(2, "service", away=2e9), *STEPS[1:]).later


def test_the_refusal_says_that_a_member_is_drained_for_a_reboot() -> None:
    with pytest.raises(PlanRefused) as caught:
        planned(Scene(version="3.5.35").down(2).change(2, "service", away=2e9), *STEPS[1:])
    (refusal,) = [refusal for refusal in caught.value.refusals if refusal.code == "member-not-upgraded"]
    assert "reboot" in refusal.reason


def test_a_member_without_a_host_can_be_removed_by_its_id_in_the_first_step() -> None:
    scene = Scene(version="3.5.35")
    assert planned(scene.members(*scene.listed, OLD), *STEPS[1:], remove=(OLD.id,)).later


def test_a_member_is_recognized_by_its_data_or_by_its_address() -> None:
    assert planned(Scene(version="3.5.35").relist(2, peer_urls=(ELSEWHERE,)), *STEPS[1:]).later
    assert planned(Scene(version="3.5.35").wipe(2), *STEPS[1:], replace=("etcd2",)).later


def test_later_steps_use_the_current_member_ids() -> None:
    scene = Scene(version="3.5.35")
    (later,) = planned(scene.more(4, 5), *STEPS[1:]).later
    ids = {step.host: step.member_id for step in steps_of(later) if step.action == "restart"}
    assert ids["etcd1"] == scene.ids[1]
    assert len(set(ids.values())) == 5


def test_no_snapshot_is_taken_without_an_upgrade_or_without_a_quorum() -> None:
    restarts = planned(Scene(version="3.7.3"), "3.7.3", settings=CHANGED, again=True)
    cold_start = planned(Scene(version="3.5.18").down(1, 2, 3), "3.5.35", "3.6.16")
    assert "backup" not in [step.action for made in (restarts, cold_start) for step in steps_of(made)]


def test_the_snapshot_is_recorded_for_the_instance_that_takes_it() -> None:
    scene = Scene()
    desired = [make_desired(number, version="3.7.3", config_dir=f"/etc/etcd{number}") for number in (1, 2, 3)]
    made = plan_upgrade_steps([desired], scene.observed, (), dataclasses.replace(OPTIONS, again=True), with_name)
    step = made.turns[0].steps[0]
    assert step.options == BackupOptions(BackupDestination("", f"/etc/{step.host}", "etcd"), Origin(BEFORE, "3.7"))


def test_a_member_without_a_status_is_upgraded() -> None:
    assert planned(Scene(version="3.5.35").change(2, "local", status=None), *STEPS[1:]).later


def test_a_separate_wal_directory_does_not_move_in_later_steps() -> None:
    (later,) = planned(Scene(version="3.5.35"), *STEPS[1:], settings={"ETCD_WAL_DIR": "/srv/wal"}).later
    assert not any("/" in step.reason for step in steps_of(later))
