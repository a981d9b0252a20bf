# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test snapshots of real clusters, and the recovery from a single disk after a crash."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import socket
import subprocess
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import (
    NewMember,
    move_into_place,
    stage_restored_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.verify import verify_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._backup.salvage import salvage_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    SnapshotError,
    list_local_snapshots,
    verify,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.repository import verify_and_record_store
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import note_path
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import (
    hash_snapshot,
    take_verified_snapshot,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.replay import apply_wal
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Write
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.accounts import Accounts
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ClientError, NoSpace
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.link import SlowRelay
from ansible_collections.quorum.etcd.tests.integration.restic_repository import make_password_cheap
from ansible_collections.quorum.etcd.tests.integration.support import (
    Cluster,
    Server,
    debian_program,
    eventually,
    release,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_4, ETCD_3_6

pytestmark = pytest.mark.modules


def programs(cluster: Cluster, version: str, name: str = "n1") -> Binaries:
    return Binaries(str(release(version)), {"ETCDCTL_ENDPOINTS": cluster.servers[name].client_url})


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_snapshot_is_proven_and_damage_is_found(
    clusters: t.Callable[..., Cluster], tmp_path: Path, version: str
) -> None:
    cluster = clusters(version).bootstrap(3)
    client = cluster.client("n1")
    revision = max(client.put(b"key%d" % (number % 7), b"v" * number) for number in range(50))
    client.compact(revision - 20)
    found = take_verified_snapshot(programs(cluster, version), str(tmp_path / "backups"), "main/one")
    assert (found.revision, found.proven, found.problem, found.version) == (revision, True, "", version)
    assert list_local_snapshots(str(tmp_path / "backups"), "main/one") == (found,)
    assert len(list((tmp_path / "backups").iterdir())) == 3, "nothing else is left but the lock"

    data = Path(found.path).read_bytes()
    for damaged in (data[:-4096], data + b"x", data[:9000] + bytes([data[9000] ^ 1]) + data[9001:]):
        (tmp_path / "damaged").write_bytes(damaged)
        with pytest.raises(SnapshotError, match="is damaged"):
            hash_snapshot(programs(cluster, version), str(tmp_path / "damaged"), str(tmp_path))


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_large_database_is_compared_with_a_follower_that_hashes_nothing(
    clusters: t.Callable[..., Cluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: str
) -> None:
    monkeypatch.setattr(verification, "LARGE_DATABASE_BYTES", 0)
    monkeypatch.setattr(verification.Cluster, "hashes", None)  # fail if members are asked for hashes
    cluster = clusters(version).bootstrap(3)
    client = cluster.client()
    client.compact(max(client.put(b"key%d" % (number % 7), b"v" * number) for number in range(50)) - 20)
    followers = [cluster.servers[name].client_url for name in {"n2", "n3"} - {cluster.leader().name}]
    assert verification.Cluster(programs(cluster, version)).find_other_voter_url() in followers
    found = take_verified_snapshot(programs(cluster, version), str(tmp_path / "backups"), "etcd")
    assert (found.proven, found.problem) == (True, "")
    assert len(list((tmp_path / "backups").iterdir())) == 3, "the second one is not kept"  # includes the lock

    other = clusters(version).bootstrap(1)
    other.client().put(b"key", b"other")
    while other.client().put(b"key", b"other") < found.revision:
        pass
    monkeypatch.setattr(verification.Cluster, "find_other_voter_url", lambda _seen: other.servers["n1"].client_url)
    other.client().compact(client.status().revision - 20)
    with pytest.raises(SnapshotError, match="etcdctl endpoint hashkv"):
        take_verified_snapshot(programs(cluster, version), str(tmp_path / "backups"), "etcd")
    assert list_local_snapshots(str(tmp_path / "backups")) == (found,)


def test_the_alarm_of_a_full_cluster_does_not_survive_a_restore(
    clusters: t.Callable[..., Cluster], tmp_path: Path
) -> None:
    """The snapshot has the alarm of a member that no longer exists, and etcd would reject all writes."""
    cluster = clusters(ETCD_3_6).bootstrap(1, ETCD_QUOTA_BACKEND_BYTES=str(8 << 20))
    with contextlib.suppress(NoSpace):
        for number in range(20):
            cluster.client().put(b"%d" % number, b"x" * (1 << 20))
    found = take_verified_snapshot(programs(cluster, ETCD_3_6), str(tmp_path / "backups"), "etcd")
    server = cluster.servers["n1"]
    server.stop()
    member = NewMember("n1", (server.peer_url,), cluster.initial_cluster(), "restored", 10**9)
    stage_restored_data(
        programs(cluster, ETCD_3_6),
        found.path,
        member,
        DataDirectories.of(str(server.data)),
        Owner.current(),
        rehearse=False,
    )
    move_into_place(DataDirectories.of(str(server.data)), time.time())
    server.start(ETCD_QUOTA_BACKEND_BYTES=str(64 << 20))
    cluster.wait_healthy()
    with pytest.raises(NoSpace):
        cluster.client().put(b"a", b"b")
    assert "disarm NOSPACE" in verify_cluster([cluster.client()], time, 10.0)[0]
    assert cluster.client().put(b"a", b"b")


def test_a_member_without_quorum_gives_no_snapshot(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(3)
    cluster.servers["n2"].kill()
    cluster.servers["n3"].kill()
    with pytest.raises(SnapshotError):
        take_verified_snapshot(programs(cluster, ETCD_3_6), str(tmp_path / "backups"), "etcd")
    assert not list_local_snapshots(str(tmp_path / "backups"))


class LateRelay(SlowRelay):
    """A proxy that needs longer for a new connection than etcdctl allows by default."""

    def _carry(self, client: socket.socket) -> None:
        time.sleep(3)
        super()._carry(client)


@pytest.mark.soak  # etcdctl waits for the member that is down
@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_snapshot_with_a_login_is_proven_next_to_a_learner_and_a_member_that_is_down(
    clusters: t.Callable[..., Cluster], tmp_path: Path, version: str
) -> None:
    cluster = clusters(version).bootstrap(3, ETCD_STRICT_RECONFIG_CHECK="false")
    client, learner = cluster.client(), cluster.add_server("n4")
    client.member_add([learner.peer_url], learner=True)
    learner.start(ETCD_INITIAL_CLUSTER=cluster.initial_cluster(), ETCD_INITIAL_CLUSTER_STATE="existing")
    eventually(lambda: all(member.started for member in client.members()), why="the learner has started")
    first, second, _third = (member.name for member in client.members() if not member.is_learner)
    client.put(b"key", b"value")
    Accounts([cluster.client(connection=Connection(user="root", password="secret"))]).enable("secret")
    cluster.servers[first].stop()
    cluster.wait_healthy(second)
    variables = {"ETCDCTL_ENDPOINTS": cluster.servers[second].client_url, "ETCDCTL_USER": "root:secret"}
    snapshot = take_verified_snapshot(Binaries(str(release(version)), variables), str(tmp_path / "backups"), "etcd")
    assert (snapshot.proven, snapshot.problem) == (True, "")


def test_a_slow_login_does_not_fail_a_snapshot(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    url = cluster.servers["n1"].client_url
    etcdctl = (release(ETCD_3_6) / "etcdctl", f"--endpoints={url}", "--command-timeout=60s")
    for command in ("user add root:secret", "role add root", "user grant-role root root", "auth enable"):
        subprocess.run([*etcdctl, *command.split()], check=True)

    with contextlib.closing(LateRelay(url)) as relay:
        binaries = Binaries(str(release(ETCD_3_6)), {"ETCDCTL_ENDPOINTS": relay.url, "ETCDCTL_USER": "root:secret"})
        assert [member["name"] for member in binaries.run_etcdctl("member", "list")["members"]] == ["n1"]
        binaries.save(str(tmp_path / "snapshot.db"))
    verify(str(tmp_path / "snapshot.db"))


@pytest.mark.other_programs
def test_restic_stores_snapshots_and_gives_them_back(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    cluster.client("n1").put(b"a", b"b")
    found = take_verified_snapshot(programs(cluster, ETCD_3_6), str(tmp_path / "backups"), "etcd")
    program = debian_program("restic")
    where = {"RESTIC_REPOSITORY": str(tmp_path / "repository"), "RESTIC_PASSWORD": "secret"}
    with pytest.raises(SnapshotError, match="restic snapshots failed"):
        OwnBackups(WantedCluster(found.ids), "etcd", where, program).fetch(str(tmp_path / "x"))
    own, new = (note_path(str(tmp_path), "etcd", member) for member in ("own", "new"))
    for _time in range(2):
        with verify_and_record_store(Restic("etcd", where, program), programs(cluster, ETCD_3_6), own):
            Restic("etcd", where, program).store(found, 86400)
        make_password_cheap(program, where)
    os.rename(where["RESTIC_REPOSITORY"], tmp_path / "share")
    new_member = programs(cluster, ETCD_3_6), new
    with (
        pytest.raises(SnapshotError, match=where["RESTIC_REPOSITORY"]),
        verify_and_record_store(Restic("etcd", where, program), *new_member),
    ):
        pass
    os.rename(tmp_path / "share", where["RESTIC_REPOSITORY"])  # nothing was created at that path
    fetched = OwnBackups(WantedCluster(found.ids), "etcd", where, program).fetch(str(tmp_path / "fetched"))
    assert Path(fetched.path).read_bytes() == Path(found.path).read_bytes()
    with pytest.raises(SnapshotError, match="cluster other"):
        OwnBackups(WantedCluster(found.ids), "other", where, program).fetch(str(tmp_path / "y"))
    with pytest.raises(SnapshotError, match="restic"):
        Restic("etcd", {**where, "RESTIC_PASSWORD": "wrong"}, program).store(found, 86400)


def write_until_gone(cluster: Cluster, acknowledged: set[bytes]) -> list[threading.Thread]:
    """Start clients that write until no member answers, and add the keys of acknowledged writes to the set."""

    def write(number: int) -> None:
        client = cluster.client(f"n{number % 3 + 1}")
        with contextlib.suppress(ClientError):
            for count in itertools.count():
                key = b"write/%d/%06d" % (number, count)
                client.put(key, b"x", timeout=5)
                acknowledged.add(key)

    threads = [threading.Thread(target=write, args=(number,)) for number in range(4)]
    for thread in threads:
        thread.start()
    return threads


def keys_in_log(server: Server) -> set[bytes]:
    """Return the clients' keys that are in a member's WAL."""
    logs = [path.read_bytes() for path in (server.data / "member" / "wal").glob("*.wal")]
    return {key for log in logs for key in re.findall(rb"write/\d/\d{6}", log)}


@pytest.mark.parametrize(
    "version", [*ALL_VERSIONS, *(pytest.param(version, marks=pytest.mark.soak) for version in ALL_VERSIONS * 9)]
)
def test_one_disk_gives_every_write_that_it_has(
    clusters: t.Callable[..., Cluster], tmp_path: Path, version: str
) -> None:
    """The longest WAL has every acknowledged write, and also writes that no member has recorded as committed."""
    cluster = clusters(version).bootstrap(3, ETCD_UNSAFE_NO_FSYNC="false")
    acknowledged: set[bytes] = set()
    writers = write_until_gone(cluster, acknowledged)
    eventually(lambda: len(acknowledged) > 100, why="the clients write")
    for server in cluster.servers.values():
        server.kill()
    for writer in writers:
        writer.join()
    assert acknowledged
    logs = {name: keys_in_log(server) for name, server in cluster.servers.items()}
    longest = max(logs, key=lambda name: len(logs[name]))
    left, written = cluster.servers[longest], logs[longest]

    tools, file = Binaries(str(release(version))), str(tmp_path / "snapshot.db")
    salvage_snapshot(tools, DataDirectories.of(str(left.data)), file)
    initial = ",".join(f"{name}={server.peer_url}" for name, server in cluster.servers.items())
    token = f"restored-{time.time_ns()}"
    for name, server in cluster.servers.items():
        member = NewMember(name, (server.peer_url,), initial, token, 10**9)
        stage_restored_data(
            tools, file, member, DataDirectories.of(str(server.data)), Owner.current(), rehearse=name == "n1"
        )
        move_into_place(DataDirectories.of(str(server.data)), time.time())
        assert list(server.directory.glob("data.aside-*/member")), "the former data is kept"
        server.start()
    cluster.wait_healthy()
    clients = [cluster.client(name) for name in cluster.servers]
    same = "3 members" in verify_cluster(clients, time, 30.0)[-1]
    assert same or version == ETCD_3_4, "the gateway of 3.4 does not support HashKV"
    assert acknowledged | written <= {one.key for one in clients[2].get_prefix(b"").entries}


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_the_disk_of_a_learner_gives_every_write(
    clusters: t.Callable[..., Cluster], tmp_path: Path, version: str
) -> None:
    """Only the learner's disk is left, and etcd cannot force a new cluster from a learner."""
    cluster = clusters(version).bootstrap(1)
    client, learner = cluster.client(), cluster.add_server("n2")
    client.member_add([learner.peer_url], learner=True)
    learner.start(ETCD_INITIAL_CLUSTER=cluster.initial_cluster(), ETCD_INITIAL_CLUSTER_STATE="existing")
    revision = max(client.put(b"key%d" % number, b"value") for number in range(50))
    eventually(lambda: cluster.client("n2").status().revision == revision, why="the learner has all writes")
    for server in cluster.servers.values():
        server.kill()
    file, tools = str(tmp_path / "snapshot.db"), Binaries(str(release(version)))
    salvage_snapshot(tools, DataDirectories.of(str(learner.data)), file)
    assert hash_snapshot(tools, file, str(tmp_path)).revision == revision


def test_no_lease_ends_while_a_log_is_applied(
    clusters: t.Callable[..., Cluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Clients have kept the lease alive, so its keys must be in the snapshot."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    client = cluster.client()
    client.write_if([Write(b"/leader", b"n1", 0, client.lease_grant(2))])
    server, revision = cluster.servers["n1"], client.status().revision
    server.kill()

    @contextlib.contextmanager
    def apply_slowly(*arguments: t.Any) -> t.Iterator[None]:
        with apply_wal(*arguments):
            time.sleep(6)  # simulate a long WAL
            yield

    monkeypatch.setattr(replay, "apply_wal", apply_slowly)
    tools = Binaries(str(release(ETCD_3_6)))
    assert (
        salvage_snapshot(tools, DataDirectories.of(str(server.data)), str(tmp_path / "snapshot.db")).revision
        == revision
    )
