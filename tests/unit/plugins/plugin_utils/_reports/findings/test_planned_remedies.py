# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run does not advise what its own plan does."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import finding
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange, encode_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.diagnosis import NotChecked
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.planned_remedies import (
    PlannedMember,
    PlannedRemedies,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.releases import diagnose_releases
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import Protection, format_protection
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

OBSERVED = Scene().run_with({"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}, 1, 2, 3).observed


def is_printed(report: Protection, code: str, hosts: list[str], version: str = "", **environment: str) -> bool:
    """Return whether the report is printed after a plan that makes one change on each of the hosts."""
    members = [PlannedMember(host, host, observed, version, environment) for host, observed in OBSERVED.items()]
    changes = encode_changes("etcd", [PlannedChange(code, f"member {host}", (host,), "") for host in hosts])
    return bool(format_protection(report, "", PlannedRemedies(members, changes)))


@pytest.mark.parametrize(
    ("hosts", "version", "expected"),
    [([*OBSERVED], "3.7.5", False), (["etcd1"], "3.7.5", True), ([*OBSERVED], "3.6.16", True)],
    ids=["upgrade", "upgrade of one member", "restart"],
)
def test_a_release_is_reported_while_a_member_keeps_it(hosts: list[str], version: str, expected: bool) -> None:
    report = Protection("etcd", tuple(diagnose_releases("etcd", OBSERVED.values())))
    assert is_printed(report, "server-restart", hosts, version) is expected


@pytest.mark.parametrize(
    ("code", "subject", "change", "expected"),
    [
        ("proxy-down", "etcd1", "proxy-start", False),
        ("proxy-down", "etcd2", "proxy-start", True),
        ("certificate-expiring", "etcd1", "certificates", False),
        ("certificate-expiring", "etcd1", "server-restart", True),
        ("open-to-anyone", "etcd", "auth-enable", False),
        ("open-to-anyone", "etcd", "tls-on", True),
        ("host-unreachable", "etcd1", "member-remove", False),
        ("host-unreachable", "etcd2", "member-remove", True),
        ("data-in-memory", "etcd1", "server-restart", True),
    ],
)
def test_only_the_advised_change_hides_a_finding(code: str, subject: str, change: str, expected: bool) -> None:
    assert is_printed(Protection("etcd", (finding(code, subject, "evidence"),)), change, ["etcd1"]) is expected


@pytest.mark.parametrize(("names", "expected"), [("etcd1", False), ("etcd1, etcd2", True)])
def test_a_removed_member_needs_no_check(names: str, expected: bool) -> None:
    report = Protection("etcd", not_checked=(str(NotChecked(names, "why")),))
    assert is_printed(report, "member-remove", ["etcd1"]) is expected


@pytest.mark.parametrize(
    ("urls", "expected"), [("https://0.0.0.0:2379", False), ("https://0.0.0.0:2379,http://0.0.0.0:2379", True)]
)
def test_optional_tls_leaves_a_cluster_open(urls: str, expected: bool) -> None:
    report = Protection("etcd", (finding("open-to-anyone", "etcd", "evidence"),))
    settings = {"ETCD_LISTEN_CLIENT_URLS": urls, "ETCD_CLIENT_CERT_AUTH": "true", "ETCD_TRUSTED_CA_FILE": "/ca.crt"}
    assert is_printed(report, "server-restart", [*OBSERVED], **settings) is expected
