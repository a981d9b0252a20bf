# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test point-in-time recovery after all keys are deleted by mistake, and with the archiver or the restore killed."""

from __future__ import annotations

import dataclasses
import random
import signal
import socket
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import PRECISION_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.integration import module_calls as modules
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, Moments, archivers, content, restored
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, NEWEST_VERSION, versions_since
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

VERSIONS = soak_except(versions_since(ETCD_3_5), [ETCD_3_6])

Archivers = t.Callable[..., Archiver]

__all__ = ("archivers",)


@pytest.fixture
def kill_count(*, is_soak: bool) -> int:
    return 30 if is_soak else 1


class Acknowledged(t.NamedTuple):
    began: float
    at: float
    key: bytes
    value: bytes


class Writer(threading.Thread):
    """A client that overwrites random keys, and records when each write was acknowledged."""

    def __init__(self, client: Client, seed: int) -> None:
        super().__init__()
        self._client, self._chance = client, random.Random(seed)
        self._stopping = threading.Event()
        self.writes: list[Acknowledged] = []

    def run(self) -> None:
        while not self._stopping.wait(0.002):
            began, key, value = time.time(), b"/app/%02d" % self._chance.randrange(40), b"%d" % len(self.writes)
            self._client.put(key, value)
            self.writes.append(Acknowledged(began, time.time(), key, value))

    def wait_for_writes(self, count: int) -> None:
        """Wait until ``count`` more writes are acknowledged."""
        total = len(self.writes) + count
        eventually(lambda: len(self.writes) >= total, why=f"{count} more writes")

    def stop(self) -> None:
        self._stopping.set()
        self.join()

    def possible(self, moment: float) -> t.Iterator[dict[bytes, bytes]]:
        """Yield each acceptable state of the keys: the state at ``moment``, and the states within the precision."""
        certain = sum(write.at <= moment for write in self.writes)
        values = {write.key: write.value for write in self.writes[:certain]}
        yield dict(values)
        for write in self.writes[certain:]:
            if write.began <= moment + PRECISION_SECONDS:
                values[write.key] = write.value
                yield dict(values)


def secured(clusters: t.Callable[..., Cluster], version: str, directory: Path, member_count: int) -> Cluster:
    """Start a cluster with TLS and authentication that takes frequent raft snapshots."""
    authority = Authority(directory, "ca")
    certificate, key = authority.issue("server")
    connection = Connection(authority.path, *authority.issue("client"))
    cluster = clusters(version, connection=connection).bootstrap(
        member_count,
        scheme="https",
        ETCD_CERT_FILE=certificate,
        ETCD_KEY_FILE=key,
        ETCD_TRUSTED_CA_FILE=authority.path,
        ETCD_CLIENT_CERT_AUTH="true",
        ETCD_SNAPSHOT_COUNT="300",
    )
    ask = cluster.client()._transport.call
    ask("Auth/RoleAdd", {"name": "root"})
    ask("Auth/UserAdd", {"name": "root", "password": "secret"})
    ask("Auth/UserGrantRole", {"user": "root", "role": "root"})
    ask("Auth/AuthEnable", {})
    cluster.connection = dataclasses.replace(connection, user="root", password="secret")
    return cluster


@pytest.mark.parametrize("version", VERSIONS)
def test_each_key_has_the_value_that_was_acknowledged_last(
    clusters: t.Callable[..., Cluster], archivers: Archivers, tmp_path: Path, version: str, *, is_soak: bool
) -> None:
    cluster = secured(clusters, version, tmp_path, member_count=3 if is_soak else 1)
    seconds_between_files = 7 if is_soak else 1
    own = [
        archivers(server, tmp_path / name, connection=cluster.connection, every=seconds_between_files)
        for name, server in cluster.servers.items()
    ]
    for archiver in own:
        archiver.wait()
    writer, chance = Writer(cluster.client(), 5), random.Random(version)
    writer.start()
    eventually(lambda: len(writer.writes) > 700, why="two raft snapshots")
    cluster.client().compact(cluster.client().status().revision - 100)
    writer.wait_for_writes(chance.randrange(100, 200))
    moment = time.time()
    eventually(
        lambda: writer.writes[-1].began > moment + 2 * PRECISION_SECONDS, why="writes that are clearly after that time"
    )
    cluster.client().delete(b"/app/", prefix=True)
    writer.wait_for_writes(10)
    writer.stop()
    later = cluster.client().get_prefix(b"/app/").entries
    for archiver in own:
        archiver.wait()
    best = max(own, key=lambda archiver: archiver.reached(moment))
    values = restored(best, version, tmp_path, moment)
    assert values in list(writer.possible(moment))

    names = ("ca_path", "client_cert", "client_key", "user", "password")
    options = {name: getattr(cluster.connection, name) for name in names}
    options.update(moment=str(moment), path=str(best.backups), config_dir=str(best.config_dir))
    options.update(prefixes=["/app/"], overwrite=False)
    for check_mode in (True, False):
        assert cluster.client().get_prefix(b"/app/").entries == later
        answer = modules.run("restore_keys", *cluster.endpoints, **options, _ansible_check_mode=check_mode)
        assert not answer.get("failed"), answer
        assert (answer["changed"], answer["created"]["count"]) == (True, 40 - len(later))
    present = {entry.key: entry.value for entry in cluster.client().get_prefix(b"/app/").entries}
    assert present == {**values, **{entry.key: entry.value for entry in later}}


def test_an_archive_that_is_killed_at_any_point_has_no_wrong_moment(
    clusters: t.Callable[..., Cluster], archivers: Archivers, tmp_path: Path, kill_count: int
) -> None:
    """A point in time at which the archiver was not running is refused."""
    cluster = clusters(ETCD_3_6).bootstrap(1, ETCD_SNAPSHOT_COUNT="300")
    moments, chance = Moments(cluster, 11), random.Random(11)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    unarchived = []
    for _kill in range(kill_count):
        moments.write(chance.randrange(200))
        moments.note()
        time.sleep(chance.uniform(0, 1))
        archiver.stop(signal.SIGKILL)
        moments.write(chance.randrange(1, 200))
        moments.note()
        unarchived.append(moments.noted.pop()[0])
        time.sleep(PRECISION_SECONDS)  # the end of an outage can be restored, within this precision
        archiver.start()
    archiver.wait()
    moments.write(20)
    moments.note()
    archiver.wait()
    assert restored(archiver, ETCD_3_6, tmp_path) == moments.values
    for moment, values in moments.noted:
        assert restored(archiver, ETCD_3_6, tmp_path, moment) == values
    for moment in unarchived:
        with pytest.raises(SnapshotError):
            archiver.reached(moment)


def duration(module: str, **options: t.Any) -> float:
    """Run a module to completion, and return its duration in seconds."""
    began = time.monotonic()
    assert ModuleProcess(module, options).wait().code == 0
    return time.monotonic() - began


def killed(module: str, after: float, **options: t.Any) -> None:
    """Start a module, and kill it after ``after`` seconds."""
    process = ModuleProcess(module, options)
    time.sleep(after)
    process.kill()


def test_a_replay_that_is_killed_at_any_point_leaves_nothing_that_counts(
    clusters: t.Callable[..., Cluster], archivers: Archivers, tmp_path: Path, kill_count: int
) -> None:
    cluster = clusters(NEWEST_VERSION).bootstrap(1)
    moments, chance = Moments(cluster, 13), random.Random(13)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    moments.write(300)
    moments.note()
    for number in range(9):
        moments.values[b"/next/%d" % number] = b"1"
        cluster.client().put(b"/next/%d" % number, b"1")
    archiver.wait()
    archiver.stop()
    (moment, values) = moments.noted[0]
    options = {
        "endpoints": cluster.endpoints,
        "programs": str(release(NEWEST_VERSION)),
        "path": str(archiver.backups),
        "moment": str(moment),
    }
    longest = duration("snapshot", **options)
    before = {snapshot.path: content(snapshot.path) for snapshot in list_local_snapshots(str(archiver.backups))}
    for delay_seconds in (0, *(chance.uniform(0, longest) for _kill in range(kill_count))):
        killed("snapshot", delay_seconds, **options)
        for snapshot in list_local_snapshots(str(archiver.backups)):
            assert content(snapshot.path) == before.get(snapshot.path, values)
    answer = modules.run("snapshot", **options)
    assert content(answer["snapshot"]["path"]) == values
    assert answer["snapshot"]["proven"]
    assert len(list_local_snapshots(str(archiver.backups))) == len(before)
    assert not list(archiver.backups.glob(".partial-*"))
    # The new snapshot must not be the base for later times, because the WAL does not continue from that snapshot.
    assert restored(archiver, NEWEST_VERSION, tmp_path) == moments.values


def test_a_replay_is_no_member_of_the_cluster(
    clusters: t.Callable[..., Cluster], archivers: Archivers, tmp_path: Path
) -> None:
    """The replaying server has a member's ID, so other members would send it raft messages and count its replies."""
    cluster = clusters(ETCD_3_6).bootstrap(2)
    moments = Moments(cluster, 19)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    moments.write(10)
    archiver.wait()
    archiver.stop()
    for server in cluster.servers.values():
        server.kill()
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        other.bind(("127.0.0.1", int(cluster.servers["n2"].peer_url.rpartition(":")[2])))
        other.listen()
        other.settimeout(0)
        assert restored(archiver, ETCD_3_6, tmp_path) == moments.values
        with pytest.raises(BlockingIOError):
            other.accept()[0].close()


def test_writing_keys_that_is_killed_at_any_point_is_completed_by_the_next_run(
    clusters: t.Callable[..., Cluster], tmp_path: Path, kill_count: int
) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    client = cluster.client()
    values = {b"/app/%04d" % number: b"%d" % number for number in range(4000)}
    writes = [Write(key, value, 0, 0) for key, value in values.items()]
    for first in range(0, len(writes), 100):
        client.write_if(writes[first : first + 100])
    options: dict[str, t.Any]
    options = {"endpoints": cluster.endpoints, "programs": str(release(ETCD_3_6)), "path": str(tmp_path)}
    snapshot = modules.run("snapshot", **options)["snapshot"]["path"]
    options = {"endpoints": cluster.endpoints, "snapshot": snapshot, "prefixes": ["/app/"], "overwrite": True}
    client.delete(b"/app/", prefix=True)
    longest, chance, partly = duration("restore_keys", **options), random.Random(17), 0
    for _kill in range(kill_count):
        client.delete(b"/app/", prefix=True)
        client.put(b"/app/0007", b"another")
        killed("restore_keys", chance.uniform(longest / 2, longest), **options)
        present = {entry.key: entry.value for entry in client.get_prefix(b"/app/").entries}
        assert {key: value for key, value in present.items() if value != values[key]} in (
            {},
            {b"/app/0007": b"another"},
        )
        partly += 1 < len(present) < len(values)
        answer = modules.run("restore_keys", **options)
        assert answer["created"]["count"] == len(values) - len(present)
        assert {entry.key: entry.value for entry in client.get_prefix(b"/app/").entries} == values
    assert partly or kill_count < 10
