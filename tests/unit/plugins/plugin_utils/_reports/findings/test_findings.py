# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test findings near their thresholds. ``tests/integration/reports/test_findings.py`` causes the real faults."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import Metrics, ObservedPeer
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.host_check import report_slow_disk
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.argument_specs import read_main_options
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import finding, read_kinds
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import CODES
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.findings import Server, diagnose_cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.findings.measured_servers import (
    DAY,
    HOUR,
    NOW,
    server,
    writes,
)

ROOT = Path(__file__).resolve().parents[6]


def codes(*servers: Server) -> list[str]:
    return [f"{finding.code} {finding.subject}" for finding in diagnose_cluster("main", servers)]


def test_nothing_is_wrong_with_a_quiet_cluster() -> None:
    assert codes(server("etcd1"), server("etcd2"), server("etcd3")) == []
    assert codes() == []


@pytest.mark.parametrize(
    ("fast", "slow", "expected"),
    [
        (0, 0, False),
        (0, 2, False),
        (0, 3, True),
        (297, 3, False),  # 1 % by chance
        (97, 5, True),
        (9_900, 100, False),
        (9_800, 200, True),
    ],
)
@pytest.mark.parametrize("series", ["wal_fsync", "backend_commit"])
def test_slow_writes_during_the_measurement_are_findings(
    series: str, fast: float, slow: float, *, expected: bool
) -> None:
    earlier = writes(series, fast=10**6, slow=0)
    later = {name: count + earlier[name] for name, count in writes(series, fast=fast, slow=slow).items()}
    # The counters of 30 days are in both.
    assert codes(server("etcd1", later, before=earlier)) == ["disk-slow etcd1"] * expected


def test_writes_take_longer_while_etcd_waits_for_processors() -> None:
    for slowest, expected in (("0.032", []), ("0.512", ["disk-slow etcd1"])):
        metrics = {
            f'etcd_disk_wal_fsync_duration_seconds_bucket{{le="{bound}"}}': count
            for bound, count in {"0.008": 0.0, "0.016": 90.0, slowest: 100.0, "+Inf": 100.0}.items()
        }
        earlier = dict.fromkeys(metrics, 0.0)
        assert codes(server("etcd1", metrics, before=earlier)) == ["disk-slow etcd1"]
        busy = codes(server("etcd1", metrics, before=earlier, waited=0.6))
        assert busy == ["processors-busy etcd1", *expected]


@pytest.mark.parametrize(("age", "count", "expected"), [(HOUR, 2000, True), (HOUR, 500, False), (2 * DAY, 2000, False)])
def test_a_quiet_cluster_is_judged_since_its_start(age: float, count: float, *, expected: bool) -> None:
    """Of a start long ago, nothing is known about today. The first writes are slow everywhere."""
    member = server("etcd1", {"process_start_time_seconds": NOW - age, **writes("wal_fsync", fast=0, slow=count)})
    assert codes(member) == ["disk-slow etcd1"] * expected
    if expected:
        (finding,) = diagnose_cluster("main", [member])
        assert mentions(finding.reason, "99 %", "2,000", "WAL", "60 min", "64 ms", "10 ms")


def test_round_trips_are_compared_with_the_heartbeat() -> None:
    peers = (ObservedPeer("id-etcd2", 0.14, 0.0),)
    assert codes(server(peers=peers)) == ["network-slow main"]
    assert codes(server(peers=peers, settings={"ETCD_HEARTBEAT_INTERVAL": "150"})) == []
    assert codes(server(peers=peers, settings={"ETCD_HEARTBEAT_INTERVAL": "unreadable"})) == []


@pytest.mark.parametrize(
    ("shift", "missing", "learner", "expected"),
    [
        (0, 101, 0, True),
        (0, 100, 0, False),
        (0, 4999, 1, False),
        (0, 5000, 0, False),
        (-1.5, 4999, 0, False),
        (20, 101, 0, True),
    ],
)
def test_only_what_the_leader_had_before_is_missing(
    shift: float, missing: float, learner: float, *, expected: bool
) -> None:
    """Hosts are not measured at the same time, and a member that was measured before the leader lacks nothing."""
    leader = server(peers=(ObservedPeer("id-etcd2", 0.001, 0.0),))
    applied = {"etcd_server_proposals_applied_total": 5000 - missing, "etcd_server_is_learner": learner}
    follower = server("etcd2", applied, shift=shift)
    assert codes(leader, follower) == ["member-lags etcd2"] * expected


@pytest.mark.parametrize(
    ("ahead", "round_trip", "expected"),
    [
        ((0.9, 0.0), 0.001, []),
        ((1.1, 0.0), 0.001, ["clock-differs etcd2"]),
        ((-70.0, 0.0), 0.001, ["clock-differs etcd2"]),
        ((70.0, 70.0), 0.001, ["clock-differs etcd1"]),
        ((1.1, 0.0), 0.4, []),  # it could be the network
        ((5.0,), 0.001, ["clock-differs etcd2"]),
    ],
)
def test_the_clock_that_differs_from_most_is_a_finding(
    ahead: tuple[float, ...], round_trip: float, expected: list[str]
) -> None:
    peers = tuple(ObservedPeer(f"id-etcd{number}", round_trip, each) for number, each in enumerate(ahead, start=2))
    slow = {"ETCD_HEARTBEAT_INTERVAL": "1000"}
    members = [server("etcd1", peers=peers, settings=slow)]
    members += [server(f"etcd{number}", settings=slow) for number, _each in enumerate(ahead, start=2)]
    assert codes(*members) == expected


@pytest.mark.parametrize(("ahead", "evidence"), [(90.0, "it is 90 s ahead of"), (-90.0, "it is 90 s behind")])
def test_a_clock_may_be_fast_or_slow(ahead: float, evidence: str) -> None:
    peers = (ObservedPeer("id-etcd2", 0.0, ahead), ObservedPeer("id-etcd3", 0.0, 0.0))
    (finding,) = diagnose_cluster("main", [server(peers=peers), server("etcd2"), server("etcd3")])
    assert f"{evidence} the clock of etcd" in finding.reason


@pytest.mark.parametrize(
    ("compacted", "last", "age", "retention", "expected"),
    [
        (-1.0, 0.0, HOUR, "0", True),
        (-1.0, 0.0, HOUR, "1h", False),
        (10.0, NOW - 2 * DAY, 30 * DAY, "0", True),
        (10.0, NOW - HOUR, 30 * DAY, "0", False),  # by clients
        (10.0, 0.0, HOUR, "0", False),  # unknown since the start
        (10.0, 0.0, 2 * DAY, "0", True),
        (300_000.0, 0.0, 2 * DAY, "0", False),
    ],
)
def test_a_history_that_no_client_compacts_is_a_finding(
    compacted: float, last: float, age: float, retention: str, *, expected: bool
) -> None:
    metrics = {
        "process_start_time_seconds": NOW - age,
        "etcd_debugging_mvcc_current_revision": 300_005.0,
        "etcd_debugging_mvcc_compact_revision": compacted,
        "etcd_debugging_mvcc_db_compaction_last": last,
    }
    member = server("etcd1", metrics, settings={"ETCD_AUTO_COMPACTION_RETENTION": retention})
    assert codes(member) == ["history-kept main"] * expected


@pytest.mark.parametrize(
    ("member", "expected"),
    [
        (server("etcd2", memory=(90, 100)), []),
        (server("etcd2", memory=(91, 100)), ["memory-high etcd2"]),
        (server("etcd2", ran=0.5, waited=0.4), []),
        (server("etcd2", ran=0.5, waited=0.6), ["processors-busy etcd2"]),
        (server("etcd2", ran=0.01, waited=0.05), []),
        (server("etcd2", {"process_open_fds": 900.0, "process_max_fds": 1000.0}), ["open-files-high etcd2"]),
        (server("etcd2", leader_changes=3), []),
        (server("etcd2", leader_changes=4), ["leader-unstable main"]),
        (server("etcd2", version="3.6.14"), ["versions-differ main"]),
        (server("etcd2", version=""), []),
        (server("etcd2", settings={"ETCD_MAX_TXN_OPS": "128"}), []),
        (server("etcd2", settings={"ETCD_MAX_TXN_OPS": "129"}), ["settings-differ main"]),
        (server("etcd2", settings={"ETCD_QUOTA_BACKEND_BYTES": "-1"}), ["settings-differ main"]),
        (server("etcd2", settings={"ETCD_QUOTA_BACKEND_BYTES": "-1", "QUORUM_STANDS_BY": "ams"}), []),
        (server("etcd2", settings={"ETCD_LOG_LEVEL": "debug"}), []),
    ],
)
def test_resources_near_their_limits_are_findings(member: Server, expected: list[str]) -> None:
    assert codes(server("etcd1"), member) == expected


@pytest.mark.parametrize(
    ("first", "second", "evidence"),
    [
        ("60m", "1h", ""),
        ("1", "1h0m", ""),
        ("", "0", ""),
        ("0h", "", ""),
        ("1h", "", "auto-compaction-retention is 1h on etcd1, 0s on etcd2"),
        ("90m", "1", "auto-compaction-retention is 90m on etcd1, 1 on etcd2"),
    ],
)
def test_settings_are_compared_by_what_they_mean(first: str, second: str, evidence: str) -> None:
    name = "ETCD_AUTO_COMPACTION_RETENTION"
    findings = diagnose_cluster(
        "main", [server("etcd1", settings={name: first}), server("etcd2", settings={name: second})]
    )
    assert [finding.reason.partition(": ")[2] for finding in findings] == [evidence] * bool(evidence)


def test_an_unset_quota_is_not_shown_as_zero() -> None:
    (found,) = diagnose_cluster("main", [server("etcd1"), server("etcd2", settings={"ETCD_QUOTA_BACKEND_BYTES": "9"})])
    assert found.reason.endswith("the default on etcd1, 9 on etcd2")


def test_members_without_metrics_have_none() -> None:
    """Whatever an unusual server lacks."""
    empty = dataclasses.replace(server().performance, before=Metrics(NOW, {}), after=Metrics(NOW, {}))
    assert codes(server()._replace(performance=empty)) == []


def test_the_catalog_only_names_changes_that_exist() -> None:
    named = {code for kind in read_kinds().values() for code in (*kind.member_changes, *kind.cluster_changes)}
    assert named <= set(CODES)


def test_hosts_describe_a_slow_disk_as_the_catalog_does() -> None:
    assert report_slow_disk("etcd1", "evidence") == finding("disk-slow", "etcd1", "evidence")


def test_each_code_can_be_accepted() -> None:
    options = read_main_options(str(ROOT / "roles/etcd"))
    assert options["etcd_accepted_findings"]["choices"] == sorted(read_kinds())
