# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the findings about members that are healthy now but will not stay so, and follow their remedies."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import (
    LOGIN_PASSWORD,
    LOGIN_USER,
    ObservedSchedule,
    variable_difference,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.comparison import Comparison
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import DAY_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Problem, QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Alarm,
    ObservedBackup,
    ObservedHistory,
    Supervisor,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP, DEFRAGMENT, USAGE
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange, encode_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.planned_remedies import (
    PlannedMember,
    PlannedRemedies,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import describe_failure
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, order
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    OWN,
    status_of,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

CODES = ("database-nearly-full", "member-data-differs", "member-crashing", "unit-disabled", "backup-login-rejected")
MIB = 1 << 20
NOW = 2_000_000_000.0
MANAGED_UNIT = "# etcd: etcd1. Written by quorum.etcd; …\n[Service]\nEnvironmentFile=/etc/etcd/etcd.env\n"
OVERWRITTEN = ObservedHistory(keys=1, revision=500, compacted_at=0.0)
COMPACTING = {"ETCD_AUTO_COMPACTION_RETENTION": "1h"}


def list_findings(scene: Scene) -> list[Problem]:
    return [found for found in status_of(scene.observed).findings if found.code in CODES]


def check(scene: Scene) -> None:
    """Raise an error with the remedy of the only finding, which must also fail ``etcd_status_fail``."""
    findings = list_findings(scene)
    if findings:
        (found,) = findings
        assert found.code in describe_failure([status_of(scene.observed)])
        raise QuorumError(found.reason, remedy=found.remedy)


def replace_host(scene: Scene, number: int, **changes: t.Any) -> Scene:
    scene.observed[f"etcd{number}"] = dataclasses.replace(scene.observed[f"etcd{number}"], **changes)
    return scene


def unmanaged(scene: Scene, number: int = 1) -> Scene:
    return scene.change(number, "files", environment=None, unit="[Service]\nExecStart=/usr/bin/etcd\n")


def is_covered(scene: Scene, change: str, **environment: str) -> bool:
    """Return whether a plan with one change of etcd1 hides the only finding."""
    members = [PlannedMember(host, host, observed, "", environment) for host, observed in scene.observed.items()]
    changes = encode_changes("etcd", [PlannedChange(change, "member etcd1", ("etcd1",), "")])
    (found,) = list_findings(scene)
    return PlannedRemedies(members, changes).covers(found)


def filled(
    size_mib: int,
    used_mib: int,
    history: ObservedHistory | None = None,
    quota_mib: int = 100,
    settings: dict[str, str] | None = None,
) -> Scene:
    scene = Scene().set_status(1, db_size=size_mib * MIB, db_size_in_use=used_mib * MIB)
    scene.run_with({"ETCD_QUOTA_BACKEND_BYTES": str(quota_mib * MIB), **(settings or {})}, 1)
    scene.change(1, "process", started=NOW - 30 * DAY_SECONDS).change(1, "internal", history=history)
    return replace_host(scene, 1, clock=NOW)


def test_a_database_is_reported_from_80_percent_of_its_quota() -> None:
    assert not list_findings(filled(79, 79))
    assert [found.code for found in list_findings(filled(80, 80))] == ["database-nearly-full"]


def test_a_standby_member_has_no_quota() -> None:
    assert not list_findings(filled(9000, 9000, settings={"ETCD_QUOTA_BACKEND_BYTES": "-1"}))


def test_the_alarm_of_a_full_database_replaces_the_finding() -> None:
    scene = filled(100, 100)
    assert not list_findings(scene.change(1, "local", alarms=(Alarm(scene.ids[1], "NOSPACE"),)))


def test_unused_space_is_released_even_below_the_usual_limits_of_a_defragmentation() -> None:
    tried(lambda: check(filled(85, 65)), lambda: check(filled(65, 65)), mentions=["quorum.etcd.defragment"])
    plan = filled(85, 65).plan(operation=DEFRAGMENT)
    assert order(plan) == ["etcd1"]
    assert vars(plan.turns[0].steps[0].options).items() >= {("min_size", 1), ("min_free", 1)}
    assert filled(85, 84).plan(operation=DEFRAGMENT).kind == filled(75, 55).plan(operation=DEFRAGMENT).kind == "nothing"


@pytest.mark.parametrize("history", [OVERWRITTEN, ObservedHistory(1, 500, 100, NOW - 7 * DAY_SECONDS)])
def test_remedy_for_a_history_that_nothing_compacts(history: ObservedHistory) -> None:
    tried(
        lambda: check(filled(88, 88, history)),
        lambda: check(filled(2, 2, settings=COMPACTING)),
        mentions=["Set auto-compaction-retention", "etcd_settings", "quorum.etcd.defragment"],
    )


def test_remedy_for_current_keys() -> None:
    history = ObservedHistory(keys=400, revision=500)
    tried(
        lambda: check(filled(88, 88, history)),
        lambda: check(filled(88, 88, quota_mib=200)),
        lambda: check(filled(30, 30)),
        mentions=["quota-backend-bytes", "quorum.etcd.usage"],
    )
    assert "auto-compaction-retention" not in list_findings(filled(88, 88, history))[0].remedy


@pytest.mark.parametrize(
    ("history", "settings"),
    [
        pytest.param(OVERWRITTEN, COMPACTING, id="before the first compaction"),
        pytest.param(ObservedHistory(1, 500, 100, NOW - 300), {}, id="Kubernetes compacts"),
        pytest.param(ObservedHistory(1, 500, 100), {}, id="etcd 3.4"),
        pytest.param(None, {}, id="no metrics"),
    ],
)
def test_remedy_for_a_history_that_may_be_compacted(history: ObservedHistory | None, settings: dict[str, str]) -> None:
    tried(
        lambda: check(filled(88, 88, history, settings=settings)),
        lambda: check(filled(88, 88, quota_mib=200)),
        lambda: check(filled(30, 30)),
        mentions=["Raise quota-backend-bytes", "shorten auto-compaction-retention"],
    )


def test_an_unmanaged_server_is_not_configured_by_the_inventory() -> None:
    (found,) = list_findings(unmanaged(filled(88, 88, OVERWRITTEN)))
    assert "etcd_settings" not in found.remedy


@pytest.mark.parametrize(("quota_mib", "expected"), [(200, True), (105, False)])
def test_only_a_sufficient_quota_in_the_plan_hides_the_finding(quota_mib: int, expected: bool) -> None:
    assert is_covered(filled(88, 88), "server-restart", ETCD_QUOTA_BACKEND_BYTES=str(quota_mib * MIB)) is expected


def compared(*groups: t.Sequence[int], voters: int = 3, scene: Scene | None = None, host: int = 2) -> Scene:
    """Return a cluster in which a backup has found these groups. The number 9 stands for a replaced member."""
    scene = scene or Scene(voters)
    ids = tuple(tuple(scene.ids.get(number, "9") for number in group) for group in groups)
    return scene.change(host, "internal", data_difference=Comparison(NOW + host, 7, ids, voters))


def test_a_member_that_a_majority_contradicts_is_replaced_in_three_steps() -> None:
    tried(
        lambda: check(compared([2, 3], [1])),
        lambda: check(compared([2, 3], [9])),
        mentions=["stop etcd", Scene().observed["etcd1"].data.aside_command, "etcd_replace_members=etcd1", "disarm"],
    )
    assert is_covered(compared([2, 3], [1]), "member-remove")
    assert not is_covered(compared([2, 3], [1]), "server-restart")
    assert "etcd_replace_members" not in list_findings(unmanaged(compared([2, 3], [1])))[0].remedy


@pytest.mark.parametrize(
    ("groups", "voters"), [([[1], [2]], 3), ([[1], [2], [3]], 3), ([[2, 3], [1]], 5), ([[1], [2]], 2)]
)
def test_no_member_is_replaced_without_a_majority(groups: list[list[int]], voters: int) -> None:
    (found,) = list_findings(compared(*groups, voters=voters))
    assert (found.subject, "etcd_replace_members" in found.remedy) == ("etcd", False)
    tried(lambda: check(compared(*groups, voters=voters)), lambda: check(Scene(voters)), mentions=["--limit etcd2"])


@pytest.mark.parametrize(("corrupt", "is_replaced"), [([1], True), ([1, 2], False)])
def test_only_a_minority_with_the_alarm_corrupt_is_replaced(corrupt: list[int], is_replaced: bool) -> None:
    scene = Scene()
    scene.change(3, "local", alarms=tuple(Alarm(scene.ids[number], "CORRUPT") for number in corrupt))
    advice = format_status(status_of(scene.observed)).splitlines()[1]
    assert all(step in advice for step in ("stop", "aside", "etcd_replace_members", "disarm")) is is_replaced


def test_the_latest_comparison_of_any_host_counts() -> None:
    (found,) = list_findings(compared([2, 3], [1], host=3, scene=compared([1], [2])))
    assert found.subject == "etcd1"


@pytest.mark.parametrize(("snapshot_time", "was_compared"), [(NOW + 2, True), (NOW + 60, False)])
def test_a_snapshot_that_a_member_contradicts_was_compared(snapshot_time: float, was_compared: bool) -> None:
    scene = compared([2, 3], [1])
    identity = dataclasses.replace(OWN, ids=(scene.observed["etcd2"].data.cluster_id,))
    replace_host(scene, 2, backup=ObservedBackup("/backups/a.db", time=snapshot_time, count=1, identity=identity))
    assert ("not verified" not in format_status(status_of(scene.observed))) is was_compared


def crashed(count: int | None) -> Scene:
    return Scene().change(1, "internal", recent_crashes=count)


def test_remedy_for_repeated_crashes() -> None:
    tried(
        lambda: check(crashed(3)),
        lambda: check(crashed(0)),
        mentions=["journalctl --unit=etcd", "systemctl reset-failed etcd"],
    )
    assert not list_findings(crashed(2))
    assert not is_covered(crashed(3), "server-restart")


def test_crashes_without_a_journal_are_not_checked() -> None:
    assert not list_findings(crashed(None))
    assert ("etcd1",) in [check.members for check in status_of(crashed(None).observed).not_checked]


@pytest.mark.parametrize(
    ("service", "names_error"),
    [
        pytest.param({"restarts": 9, "queued": True}, True, id="during an attempt"),
        pytest.param({"restarts": 9}, True, id="between attempts"),
        pytest.param({"restarts": 0, "queued": True}, False, id="a start on request"),
        pytest.param({"restarts": 9, "queued": True, "queued_behind": ("docker.service",)}, False, id="Docker is down"),
    ],
)
def test_a_restart_loop_is_not_called_waiting(service: dict[str, t.Any], names_error: bool) -> None:
    scene = Scene().down(1).change(1, "service", state="activating", error="No such image", **service)
    (row,) = (row for row in status_of(scene.observed).rows if row.host == "etcd1")
    assert ("No such image" in row.problem, "waits" in row.problem) == (names_error, not names_error)


def with_unit(*, enabled: bool) -> Scene:
    return Scene().change(1, "files", unit=MANAGED_UNIT).change(1, "service", enabled=enabled)


def test_remedy_for_a_disabled_unit() -> None:
    tried(
        lambda: check(with_unit(enabled=False)), lambda: check(with_unit(enabled=True)), mentions=["quorum.etcd.site"]
    )
    assert is_covered(with_unit(enabled=False), "server-files")


def test_a_server_that_another_tool_starts_needs_no_enabled_unit() -> None:
    assert not list_findings(unmanaged(with_unit(enabled=False)))
    assert not list_findings(with_unit(enabled=False).change(1, "service", keeper=Supervisor("kubelet", "etcd.yaml")))


def scheduled(rejection: str, *changed_variables: str) -> Scene:
    schedule = ObservedSchedule(differences=tuple(map(variable_difference, changed_variables)))
    return replace_host(Scene(), 1, schedule=schedule).change(1, "internal", backup_login_rejection=rejection)


def test_remedies_for_a_rejected_login_of_backups() -> None:
    tried(
        lambda: check(scheduled("user name is empty")),
        lambda: check(scheduled("")),
        mentions=["etcd_auth_password", "quorum.etcd.site"],
    )
    tried(
        lambda: check(unmanaged(scheduled("user name is empty"))),
        lambda: check(unmanaged(scheduled(""))),
        mentions=["quorum.etcd.backup_schedule"],
    )


@pytest.mark.parametrize("operation", [BACKUP, DEFRAGMENT, USAGE])
def test_an_outdated_password_is_not_taken_for_an_outage(operation: str) -> None:
    scene = Scene()
    for number in (1, 2, 3):
        scene.change(number, "local", denied=True, status=None, members=None)
    with pytest.raises(PlanRefused, match="etcd_auth_password") as raised:
        scene.plan(operation=operation)
    assert "no-healthy-member" not in str(raised.value)


def test_only_a_new_login_that_works_hides_the_finding() -> None:
    assert is_covered(scheduled("rejected", LOGIN_USER, LOGIN_PASSWORD), "backup-credentials")
    assert not is_covered(scheduled("rejected", "RESTIC_PASSWORD"), "backup-credentials")
    assert not is_covered(scheduled("rejected", LOGIN_PASSWORD).change(1, "local", denied=True), "backup-credentials")
