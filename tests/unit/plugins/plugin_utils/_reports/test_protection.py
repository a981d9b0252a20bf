# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that ``site`` and the status report the same findings, and when the status fails."""

from __future__ import annotations

import dataclasses
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.action import plan, status
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import finding
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports import protection
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.diagnosis import NotChecked
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.outcome import extract_protection
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import decode_status, encode_status
from ansible_collections.quorum.etcd.tests.unit.plugins.action.counted_play import Play
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.checks.disks import MEMORY, holding
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    host,
    status_of,
    stopped,
)

OBSTACLE = {"problem": "a key is missing", "remedy": "Restore the key."}


def play_with_obstacle(**variables: object) -> Play:
    play = Play(1, **variables)
    play.answers["etcd1"]["server"]["obstacles"] = [OBSTACLE]
    return play


@pytest.mark.long
def test_site_and_the_status_report_the_same_findings() -> None:
    play = play_with_obstacle(etcd_accepted_findings=["open-to-anyone", "release-has-bugs"])
    planned = play.observe_all(installs_client=True).run_once(plan)[0]
    assert play.module.call_args.args[1]["check_start_files"]
    shown = play.observe_all(for_status=True).run_once(status)[0]
    assert [found["code"] for found in planned["findings"]] == ["start-blocked"]
    assert extract_protection(planned) == extract_protection(shown)
    assert all("[start-blocked]" in result["msg"] for result in (planned, shown))
    assert (planned["hosts"], shown["failure"]) == ({}, "")


@pytest.mark.long
def test_a_misspelled_code_is_an_error() -> None:
    result = Play(1, etcd_accepted_findings=["start-block"]).observe("etcd1", for_status=True)[0]
    assert result["failed"]
    assert "etcd_accepted_findings" in result["msg"]


@pytest.mark.long
def test_an_error_in_the_findings_does_not_stop_site(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(protection, "build_status", mock.Mock(side_effect=ValueError("bad answer")))
    planned = play_with_obstacle().observe_all().run_once(plan)[0]
    assert (planned["hosts"], planned["findings"]) == ({}, [])
    assert "bad answer" in planned["not_checked"][0]["description"]


@pytest.mark.parametrize(
    ("third", "code", "reason"),
    [
        (host(3), "disk-slow", ""),
        (host(3), "backup-overdue", "backup-overdue"),
        (stopped(3), "disk-slow", "etcd3"),
        (None, "disk-slow", "etcd3"),
        (host(3, alarms=(Alarm("3a", "NOSPACE"),)), "disk-slow", "NOSPACE"),
    ],
)
def test_the_status_fails_for_bad_health_or_protection(third: ObservedHost | None, code: str, reason: str) -> None:
    found = status_of({"etcd1": host(1), "etcd2": host(2), **({"etcd3": third} if third else {})})
    failure = protection.describe_failure([dataclasses.replace(found, findings=(finding(code, "etcd", "evidence"),))])
    assert bool(failure) == bool(reason)
    assert reason in failure


@pytest.mark.long
def test_a_finding_lacks_the_given_names() -> None:
    play = Play(1, etcd_replace_members="etcd2")
    play.answers["etcd1"]["server"]["obstacles"] = [{**OBSTACLE, "remedy": "Add -e etcd_replace_members=etcd1."}]
    planned = play.observe_all(installs_client=True).run_once(plan)[0]
    assert "etcd_replace_members=etcd1." in planned["msg"]


@pytest.mark.long
@pytest.mark.parametrize(("accepted", "count"), [([], 1), (["data-in-memory"], 0)])
def test_a_finding_that_the_plan_notes_is_printed_once_unless_it_is_accepted(accepted: list[str], count: int) -> None:
    play = Play(1, etcd_accepted_findings=accepted)
    play.answers["etcd1"]["server"]["disks"] = encode(dataclasses.replace(host(1), disks=holding(MEMORY)))["disks"]
    planned = play.observe_all(installs_client=True).run_once(plan)[0]
    assert [found["code"] for found in planned["findings"]].count("data-in-memory") == count
    assert planned["msg"].count("[data-in-memory]") == count


def test_scripts_get_the_missing_checks_as_texts() -> None:
    check = NotChecked("etcd2", "it is hidden", ("etcd2",))
    part = dataclasses.replace(status_of({"etcd1": host(1)}), not_checked=(check,))
    encoded = encode_status(dataclasses.replace(part, parts=(part,)))
    assert encoded["not_checked"] == encoded["parts"][0]["not_checked"] == [str(check)]
    assert decode_status(encoded).parts[0].rows == part.rows
