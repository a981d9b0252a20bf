# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that following the remedy of each finding clears the finding."""

from __future__ import annotations

import dataclasses
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import ObservedPeer
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFiles
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.package_guard import PackageGuard
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.findings.measured_servers import (
    DAY,
    HOUR,
    NOW,
    check,
    server,
    writes,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_remedy_for_data_in_a_volume() -> None:
    def with_data(path: str) -> None:
        member = server()
        data = dataclasses.replace(member.host.data, path=path)
        check(member._replace(host=dataclasses.replace(member.host, data=data)))

    tried(
        lambda: with_data("/var/lib/docker/volumes/kv/_data"),
        lambda: with_data("/var/lib/etcd"),
        mentions=["etcd_data_dir", "/var/lib/etcd", "quorum.etcd.site"],
    )


def test_remedy_for_too_many_open_files() -> None:
    def with_files(count: float, limit: float) -> None:
        check(server(metrics={"process_open_fds": count, "process_max_fds": limit}))

    tried(
        lambda: with_files(900, 1000),
        lambda: with_files(300, 1000),
        lambda: with_files(900, 65536),
    )


def test_remedies_for_a_lack_of_memory_or_cpus() -> None:
    tried(
        lambda: check(server(memory=(95, 100))),
        lambda: check(server(memory=(95, 200))),
        lambda: check(server(memory=(40, 100))),
    )
    tried(
        lambda: check(server(waited=0.6)),
        lambda: check(server(waited=0.1)),
        lambda: check(server(waited=0.0)),
    )


def test_remedy_for_a_package_with_the_names_of_the_server(tmp_path: Path) -> None:
    """On Red Hat's distributions, the guard does not help a server that runs the program of the package."""
    (tmp_path / "etc/rpm").mkdir(parents=True)
    unit = tmp_path / "usr/lib/systemd/system/etcd.service"
    unit.parent.mkdir(parents=True)
    unit.touch()
    release = tmp_path / "etcd/release"
    release.parent.mkdir()
    guard = PackageGuard("etcd", str(release.parent), root=str(tmp_path))

    def observe() -> None:
        member = server()
        check(
            member._replace(
                host=dataclasses.replace(member.host, files=ObservedFiles(package=guard.find_harmful_package()))
            )
        )

    def run_site(program: str = "/opt/etcd/3.6.16") -> None:
        release.unlink(missing_ok=True)
        release.symlink_to(program)
        for path, (text, _mode) in guard.files.items():
            Path(path).parent.mkdir(parents=True, exist_ok=True)
            Path(path).write_text(text)
        observe()

    tried(observe, run_site, mentions=["quorum.etcd.site"])
    tried(lambda: run_site("/usr/bin"), run_site, mentions=["quorum.etcd.site"])


def test_remedy_for_a_slow_disk() -> None:
    def restarted(*, fast: float, slow: float) -> None:
        """Check a server that has restarted, because moving its data to another disk requires a stop."""
        check(server(metrics={"process_start_time_seconds": NOW - HOUR, **writes("wal_fsync", fast=fast, slow=slow)}))

    tried(
        lambda: restarted(fast=0, slow=2000),
        lambda: restarted(fast=2000, slow=0),
        lambda: restarted(fast=1990, slow=10),
    )


def test_remedy_for_a_slow_network() -> None:
    """The round trip is shown as 140 ms, and the next one takes about as long."""

    def with_heartbeat(**settings: str) -> None:
        check(server(peers=(ObservedPeer("id-etcd2", 0.1404, 0.0),), settings=settings))

    tried(
        with_heartbeat,
        lambda: with_heartbeat(ETCD_HEARTBEAT_INTERVAL="150", ETCD_ELECTION_TIMEOUT="1500"),
        mentions=["heartbeat-interval", "election-timeout"],
    )


def test_remedy_for_frequent_elections() -> None:
    tried(
        lambda: check(server(leader_changes=4)),
        lambda: check(server(leader_changes=0)),
    )


def test_remedy_for_a_member_that_lags() -> None:
    def with_applied(entries: float) -> None:
        leader = server(peers=(ObservedPeer("id-etcd2", 0.001, 0.0),))
        check(leader, server("etcd2", {"etcd_server_proposals_applied_total": entries}))

    tried(lambda: with_applied(4000), lambda: with_applied(5000))


def test_remedy_for_clocks_that_differ() -> None:
    def with_clock(ahead: float) -> None:
        check(server(peers=(ObservedPeer("id-etcd2", 0.001, ahead),)), server("etcd2"))

    tried(lambda: with_clock(70.0), lambda: with_clock(0.001))


def test_remedy_for_a_history_that_is_never_compacted() -> None:
    metrics = {"process_start_time_seconds": NOW - DAY, "etcd_debugging_mvcc_current_revision": 300_000.0}
    tried(
        lambda: check(server(metrics=metrics)),
        lambda: check(server(metrics=metrics, settings={"ETCD_AUTO_COMPACTION_RETENTION": "1h"})),
        mentions=["auto-compaction-retention", "1h"],
    )


def test_remedies_for_members_that_differ() -> None:
    tried(
        lambda: check(server(version="3.6.14"), server("etcd2")),
        lambda: check(server(), server("etcd2")),
        mentions=["quorum.etcd.site"],
    )
    shared = {"ETCD_MAX_TXN_OPS": "256"}
    tried(
        lambda: check(server(settings=shared), server("etcd2")),
        lambda: check(server(settings=shared), server("etcd2", settings=shared)),
        mentions=["etcd_settings", "quorum.etcd.site"],
    )
