# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import DAY_SECONDS
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.decide import (
    AUTOMATIC,
    MANUAL,
    MAX_RUNS_PER_DAY,
    Attempt,
    Remedy,
    choose_remedies,
    describe_failure,
    find_objection,
    has_run_since,
)

ROOT = Path(__file__).resolve().parents[6]
SITE, DEFRAGMENT, BACKUP = "quorum.etcd.site", "quorum.etcd.defragment", "quorum.etcd.backup"
DOWN = Remedy("main", ("etcdMemberDown",), SITE)


def alert(name: str, cluster: str = "main", status: str = "firing", **labels: str) -> dict[str, t.Any]:
    return {"status": status, "labels": {"alertname": name, "cluster": cluster, "severity": "warning", **labels}}


@pytest.mark.parametrize(
    ("alerts", "playbooks"),
    [
        ([alert("etcdMemberDown", instance="etcd1")], [SITE]),
        ([alert("etcdMemberDown", instance="etcd1"), alert("etcdMemberDown", instance="etcd2")], [SITE]),
        ([alert("etcdAlarm", alarm_type="NOSPACE")], [DEFRAGMENT]),
        ([alert("etcdBackupOverdue"), alert("etcdAlarm", alarm_type="NOSPACE"), alert("etcdMemberDown")], None),
        ([alert("etcdMemberDown", status="resolved")], []),
        ([alert("etcdSlowDisk"), alert("DiskFull"), {"status": "firing", "labels": {}}], []),
        ([], []),
    ],
)
def test_each_alert_has_its_playbook(alerts: list[dict[str, t.Any]], playbooks: list[str] | None) -> None:
    due = choose_remedies(alerts)
    assert all(remedy.automatic and remedy.cluster == "main" for remedy in due)
    assert [remedy.playbook for remedy in due] == ([SITE, DEFRAGMENT, BACKUP] if playbooks is None else playbooks)


@pytest.mark.parametrize("stake", [alert("etcdInsufficientMembers"), alert("etcdAlarm", alarm_type="CORRUPT")])
def test_a_cluster_whose_data_or_quorum_is_at_stake_is_left_to_a_person(stake: dict[str, t.Any]) -> None:
    (manual, other) = choose_remedies([alert("etcdMemberDown"), stake, alert("etcdMemberDown", "other")])
    assert (manual.cluster, manual.automatic) == ("main", False)
    assert "nothing was done" in find_objection(manual, [], 0.0)
    assert (other.cluster, other.automatic) == ("other", True)


def test_a_playbook_that_does_not_help_is_not_run_forever() -> None:
    attempts = [Attempt("main", SITE, 100.0 * number, "unchanged") for number in range(1, MAX_RUNS_PER_DAY + 1)]
    assert "3 times" in find_objection(DOWN, attempts, 1000.0)
    assert not find_objection(DOWN, attempts[1:], 1000.0)
    assert not find_objection(DOWN, attempts, 101.0 + DAY_SECONDS)
    assert not find_objection(Remedy("other", DOWN.alerts, SITE), attempts, 1000.0)
    assert not find_objection(Remedy("main", (), BACKUP), attempts, 1000.0)


def test_a_run_answers_the_notifications_that_waited_for_it() -> None:
    attempts = [Attempt("main", SITE, 200.0, "changed")]
    assert has_run_since(DOWN, attempts, 100.0, 400.0)
    assert not has_run_since(DOWN, attempts, 300.0, 400.0)
    other = [Attempt("main", SITE, 200.0, "refused"), Attempt("main", BACKUP, 200.0, "changed")]
    assert not has_run_since(DOWN, other, 1.0, 400.0)


def test_runs_that_a_clock_has_dated_later_do_not_keep_others_back() -> None:
    attempts = [Attempt("main", SITE, 9000.0, "changed")] * MAX_RUNS_PER_DAY
    assert not has_run_since(DOWN, attempts, 100.0, 110.0)
    assert not find_objection(DOWN, attempts, 110.0)


def test_a_failure_has_its_reasons() -> None:
    refusal = {
        "code": "member-data-lost",
        "subject": "etcd2",
        "reason": "etcd2 has lost its data",
        "remedy": "Mount it.",
    }
    refused = describe_failure({"outcome": "refused", "refusals": [refusal], "errors": {}, "unreachable": ["etcd3"]})
    assert "etcd2 has lost its data [member-data-lost]. Mount it.\n  etcd3 is unreachable" in refused
    assert "etcd1: no space" in describe_failure({"outcome": "failed", "errors": {"etcd1": "no space"}})
    assert "killed" in describe_failure({})
    assert not describe_failure({"outcome": "changed"})


def test_all_alerts_exist() -> None:
    rules = (ROOT / "playbooks" / "files" / "etcd.rules.yml").read_text()
    names = {name.partition(" ")[0] for name in (*AUTOMATIC, *MANUAL)}
    alerts = re.findall(r"alert: (\w+)", rules)
    assert names <= set(alerts)
    (matcher,) = re.findall(r'alertname =~ "(.+)"', (ROOT / "docs" / "guides" / "alerts.md").read_text())
    assert {name for name in alerts if re.fullmatch(matcher, name)} == names
    playbooks = {playbook.split()[0] for playbook in (*AUTOMATIC.values(), *MANUAL.values())}
    assert all((ROOT / "playbooks" / f"{playbook.rpartition('.')[2]}.yml").exists() for playbook in playbooks)
