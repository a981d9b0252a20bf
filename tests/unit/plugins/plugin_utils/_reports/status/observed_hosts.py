# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds observed hosts, and their cluster's status."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Alarm,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
    Status,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import release_to_use
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status

SYSTEM = ObservedSystem("h", "192.0.2.1", ("192.0.2.1",), "amd64", "Debian", "debian", "12", "systemd")
MEMBERS = tuple(
    Member(f"{number}a", f"etcd{number}", (f"http://192.0.2.{number}:2380",), (f"http://192.0.2.{number}:2379",))
    for number in (1, 2, 3)
)
RELEASE = str(release_to_use(Version(3, 6, 0)))  # has no known serious bug
OWN = Identity(("c1",))


def host(number: int, *, leader: str = "1a", index: int = 100, members: tuple[Member, ...] | None = MEMBERS,
         alarms: tuple[Alarm, ...] = (), learner: bool = False, term: int = 2) -> ObservedHost:  # fmt: skip
    status = Status(
        f"{number}a", "c1", RELEASE, leader_id=leader, raft_index=index, db_size=20480, db_size_in_use=512,
        is_learner=learner, raft_term=term,
    )  # fmt: skip
    return ObservedHost(
        nonce="n",
        system=SYSTEM,
        service=ObservedService("etcd", True, True, "active", 7),
        files=ObservedFiles(environment={}),
        data=ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "initialised", f"{number}a", "c1"),
        process=ObservedProcess(7, f"/opt/etcd/{RELEASE}/etcd", {}, 1_700_000_000.0),
        local=ObservedEndpoint("u", True, "", Versions(RELEASE, "3.6.0"), status, members, alarms),
    )


def stopped(number: int, *, data: str = "initialised") -> ObservedHost:
    return ObservedHost(
        nonce="n",
        system=SYSTEM,
        service=ObservedService("etcd", True),
        files=ObservedFiles(environment={}),
        data=ObservedData("/var/lib/etcd", "/w", data, f"{number}a" if data == "initialised" else ""),
    )


def status_of(observed: dict[str, ObservedHost], absent: dict[str, str] | None = None) -> ClusterStatus:
    absent = absent or {}
    return cluster_status("etcd", observed, absent, {name: name for name in [*observed, *absent]})
