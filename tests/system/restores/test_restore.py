# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test restores: in check mode, from a snapshot, interrupted, onto other hosts, and from the only remaining disk."""

from __future__ import annotations

import base64
import random
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    Cluster,
    Host,
    HostCommandError,
    KillPoint,
    MakeCluster,
    Writer,
    eventually,
    kill_at,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_7
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

BACKUP, RESTORE = "quorum.etcd.backup", "quorum.etcd.restore"
_IS_STOPPED = "! systemctl --quiet is-active etcd"
KILL_POINTS = (
    KillPoint("the snapshot is being tested", text=": Prepare the restored data"),
    KillPoint("the new data is prepared", text="with the restored data (3 of", modules=True),
    KillPoint("one member is stopped", test=_IS_STOPPED, modules=True, forks=1),
    KillPoint("all members are stopped", test=_IS_STOPPED, times=3, modules=True),
    KillPoint("the members have restarted", text=": Verify the restored cluster", modules=True),
)


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return three members with TLS, and three spare hosts."""
    return make_cluster(spares=3, etcd_tls=True)


def put(cluster: Cluster, key: str, value: str) -> None:
    cluster.etcdctl(f"put {key} {value}")


def keys_on(cluster: Cluster) -> list[int]:
    """Return the number of keys in each member's local data."""
    return [
        int(cluster.etcdctl("get '' --from-key --keys-only --limit=1 --consistency=s", host=host)[0].get("count", 0))
        for host in cluster.members
    ]


def directories(host: Host) -> list[str]:
    return host.run("ls -A /var/lib | grep etcd").split()


def test_a_test_restore_leaves_no_trace(cluster: Cluster, writer: Writer) -> None:
    put(cluster, "color", "green")
    (backup,) = cluster.play(BACKUP).changes
    assert backup.result["snapshot"]["proven"]
    before = cluster.servers()
    refused = cluster.play(RESTORE, fails=True, etcd_restore="latest")
    assert "[data-would-be-lost]" in refused.messages
    assert not refused.changes
    run = cluster.play(RESTORE, "--check", etcd_restore="latest")
    tested_revisions = [step.result["revision"] for step in run.changes if "revision" in step.result]
    assert tested_revisions == [backup.result["snapshot"]["revision"]]
    assert {host: one.pid for host, one in cluster.servers().items()} == {host: one.pid for host, one in before.items()}
    assert {tuple(directories(cluster.host(host))) for host in cluster.members} == {("etcd",)}
    writer.max_gap_seconds = 1.0


def test_single_keys_come_back_while_clients_write(cluster: Cluster, writer: Writer) -> None:
    before = cluster.servers()
    cluster.etcdctl("del color")
    run = cluster.play(RESTORE, etcd_restore="latest", etcd_restore_keys="color")
    assert [step.result["created"]["names"] for step in run.changes] == [["color"]]
    assert cluster.etcdctl("get color")[0]["kvs"][0]["value"] == "Z3JlZW4="
    assert {host: one.pid for host, one in cluster.servers().items()} == {host: one.pid for host, one in before.items()}
    writer.max_gap_seconds = 1.0


def test_a_restore_returns_to_the_snapshot_and_keeps_the_former_data(cluster: Cluster) -> None:
    put(cluster, "color", "red")
    put(cluster, "later", "1")
    before = cluster.etcdctl("get color")[0]["header"]["revision"]
    cluster.play(RESTORE, etcd_restore="latest", etcd_allow_data_loss=True)
    color, later = cluster.etcdctl("get color", "get later")
    assert color["kvs"][0]["value"] == "Z3JlZW4="
    assert "kvs" not in later
    assert color["header"]["revision"] > before + 10**9, "watchers notice"
    assert len(set(keys_on(cluster))) == 1
    with pytest.raises(HostCommandError, match="compacted"):
        cluster.etcdctl(f"get color --rev={before}")
    assert not cluster.site().changes
    assert [name for name in directories(cluster.hosts["etcd1"]) if ".aside-" in name], "the former data is kept"


@pytest.mark.soak
@pytest.mark.parametrize("point", KILL_POINTS, ids=lambda point: point.name)
def test_an_interrupted_restore_is_run_again(cluster: Cluster, point: KillPoint) -> None:
    """At no point may a healthy member serve incomplete or empty data."""
    expected = keys_on(cluster)[0]
    cluster.play(BACKUP)
    kill_at(cluster, point, RESTORE, etcd_restore="latest", etcd_allow_data_loss=True)
    cluster.site(fails=None)
    for host in cluster.members:
        try:
            found = cluster.etcdctl("get '' --from-key --keys-only --limit=1 --consistency=s", host=host)
        except HostCommandError:
            continue  # the member is down, or has no quorum
        assert found[0].get("count", 0) >= expected, f"{host} has lost keys"
    cluster.play(RESTORE, etcd_restore="latest", etcd_allow_data_loss=True)
    assert set(keys_on(cluster)) == {expected}


@pytest.mark.soak
def test_a_member_that_was_away_does_not_bring_former_data_back(cluster: Cluster) -> None:
    backup = cluster.play(BACKUP)
    put(cluster, "former", "1")
    away = next(host for host in cluster.followers if f".db on {host}" not in backup.output)
    cluster.play(RESTORE, f"--limit=!{away}", etcd_restore="latest", etcd_allow_data_loss=True)
    others = [host for host in cluster.members if host != away]
    eventually(lambda: cluster.host(away).run(f"{_IS_STOPPED} && echo stopped", check=False), "the member is fenced")
    assert "kvs" not in cluster.etcdctl("get former", host=others[0])[0]
    assert f"etcd_replace_members={away}" in cluster.site(fails=True).messages
    cluster.site(etcd_replace_members=away)
    assert "kvs" not in cluster.etcdctl("get former", host=away)[0]


def written_to(host: Host) -> set[str]:
    """Return the writer's keys that are in a host's WAL."""
    pattern = "/writer/[0-9a-f]{12}/[0-9]{9}"
    return set(host.run(f"cat /var/lib/etcd/member/wal/*.wal | grep --text -oE {pattern}").split())


def writes_in(cluster: Cluster) -> set[str]:
    """Return the writer's keys that the cluster serves."""
    found = cluster.etcdctl("get /writer/ --prefix --keys-only")[0].get("kvs", [])
    return {base64.b64decode(pair["key"]).decode() for pair in found}


@pytest.mark.parametrize("crash", soak_except(range(3), [0]))
def test_one_surviving_disk_restores_the_cluster(cluster: Cluster, tmp_path: Path, crash: int) -> None:
    """All members stop at once, and two disks are lost. Every write on the third disk is kept.

    That includes all acknowledged writes except the very last writes, which may have reached only the two lost disks.
    """
    chance = random.Random(crash)
    left = chance.choice(list(cluster.members))
    writer = Writer(cluster, tmp_path)
    writes_before_crash = len(written_to(cluster.host(left))) + chance.randint(20, 60)
    eventually(lambda: len(written_to(cluster.host(left))) >= writes_before_crash, "the client has written")
    hosts = [cluster.host(host) for host in cluster.members]
    for process in [host.start("systemctl kill --signal=KILL etcd; systemctl stop etcd") for host in hosts]:
        process.wait()
    writer.stop()
    written = written_to(cluster.host(left))
    for lost in set(cluster.members) - {left}:
        cluster.host(lost).run("rm -rf /var/lib/etcd")
    refused = cluster.site(fails=True)
    assert "[quorum-lost]" in refused.messages
    assert "etcd_restore=survivors" in refused.messages
    run = cluster.play(RESTORE, etcd_restore="survivors")
    assert f"read the surviving data on {left}" in run.output
    assert written
    assert not written - writes_in(cluster)
    assert len(set(keys_on(cluster))) == 1


@pytest.mark.soak
def test_a_snapshot_is_restored_on_other_hosts_with_other_names(cluster: Cluster) -> None:
    """A snapshot on the controller is restored on a single host with another name, which then grows."""
    expected = keys_on(cluster)[0]
    cluster.play(BACKUP)
    copies = sorted(cluster.directory.glob("run*/.etcd/backups/etcd/*.db"), key=lambda path: path.stat().st_mtime)
    former = dict(cluster.members)
    for host in former:
        cluster.host(host).run("systemctl disable --now etcd")
    cluster.members.clear()
    cluster.add("etcd4", etcd_name="first")
    cluster.variables["etcd_version"] = ETCD_3_7
    cluster.play(RESTORE, etcd_restore=str(copies[-1]))
    assert set(keys_on(cluster)) == {expected}
    cluster.add("etcd5", etcd_name="second")
    cluster.add("etcd6", etcd_name="third")
    cluster.site()
    eventually(lambda: set(keys_on(cluster)) == {expected}, "new members have all keys")
