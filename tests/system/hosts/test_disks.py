# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the members' WALs to another disk and back, while a client writes."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, KillPoint, MakeCluster, Writer, kill_at

pytestmark = pytest.mark.soak

DATA = "/var/lib/etcd"
DISK, SMALL = "/srv/disk", "/srv/small"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster()
    for host in made.hosts.values():
        for path, size in ((DISK, "600m"), (SMALL, "60m")):
            host.run(f"mkdir -p {path} && mount -t tmpfs -o size={size},mode=0755 tmpfs {path}")
    return made


def logs(cluster: Cluster) -> set[str]:
    """Return the directories in which the members have WAL files open."""
    command = "readlink /proc/$(systemctl show --property=MainPID --value etcd)/fd/* | grep '[.]wal$' | xargs dirname"
    return {path for host in cluster.members for path in cluster.hosts[host].run(command).split()}


def test_a_disk_that_is_too_small_is_refused(cluster: Cluster) -> None:
    before = cluster.servers()
    refused = cluster.site(fails=True, etcd_settings={"wal-dir": f"{SMALL}/etcd/wal"})
    assert "[wal-dir-changed]" in refused.messages
    assert SMALL in refused.messages
    assert cluster.servers() == before


def test_the_wal_moves_to_another_disk_and_back(cluster: Cluster, writer: Writer) -> None:
    members = cluster.state()
    for log, former in ((f"{DISK}/etcd/wal", f"{DATA}/member/wal"), (f"{DATA}/member/wal", f"{DISK}/etcd/wal")):
        cluster.variables["etcd_settings"] = {"wal-dir": log} if log.startswith(DISK) else {}
        planned, _title, _findings_before_run = cluster.site("--check").output.partition("cluster etcd: findings")
        assert re.search(f"{former} .*{log} ", planned)
        assert ("[data-in-memory]" in planned) == log.startswith(DISK)
        assert "[disk-space-low]" not in planned
        kill_at(cluster, KillPoint("a log is being copied", test=f"compgen -G '{log}/*.wal.tmp'", modules=True))
        cluster.site()
        assert logs(cluster) == {log}
        for host in cluster.members:
            assert ".wal" in cluster.hosts[host].run(f"ls {former}.aside-*")
        assert not cluster.site().changes
    assert {name: member.id for name, member in cluster.state().items()} == {
        name: member.id for name, member in members.items()
    }
