# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the WAL archiver beside a real member, and reads what it has archived."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import random
import signal
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.parts import Span, choose_parts
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.read import Effect, Reader, Wanted
from ansible_collections.quorum.etcd.plugins.module_utils._backup.module_binaries import etcdctl_variables
from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_archive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.directory import lock_backup_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    PARTIAL,
    list_local_snapshots,
    verify,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.journal import Journal
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    archive_directory,
    last_index_at,
    list_chains,
    restorable_spans,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import find_cluster_backups
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import render_quoted
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import (
    latest_revisions,
    revisions,
    sort_by_key,
)
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, release
from ansible_collections.quorum.etcd.tests.unit.support.host_tool import host_tool

EVERY = 1  # seconds between archive files


def has_ended(group: int) -> bool:
    """Return whether all processes of a process group have exited."""
    try:
        os.killpg(group, 0)
    except ProcessLookupError:
        return True
    return False


class Archiver:
    """The WAL archiver of the host tool, running for a server on loopback."""

    def __init__(
        self,
        server: Server,
        directory: Path,
        restic: t.Mapping[str, str] | None = None,
        every: int = EVERY,
        connection: Connection | None = None,
    ) -> None:
        connected = etcdctl_variables(server.client_url, connection or Connection())
        secrets = {name: value for name, value in connected.items() if name in ("ETCDCTL_USER", "ETCDCTL_PASSWORD")}
        self._environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), **(restic or {}), **secrets}
        self.config_dir, self.backups = directory / "config", directory / "backups"
        self.metrics = directory / "metrics"
        self.config_dir.mkdir(parents=True)
        self.metrics.mkdir()
        self._server = server
        self._config = {
            "cluster": "etcd",
            "config_dir": str(self.config_dir),
            "directory": str(self.backups),
            "metrics": str(self.metrics),
            "every": 3600,
            "keep": 86400,
            "offset": 0,
            "log_every": every,
        }
        self.configure()
        (self.config_dir / "etcd.env").write_text(f'ETCD_DATA_DIR="{server.data}"\n')
        (self.config_dir / "etcdctl.env").write_text(render_quoted(connected))
        self._tool = host_tool(directory / "releases")
        self._tool.install("etcd")
        self.install()
        self._process: subprocess.Popen[bytes] | None = None
        self.start()

    def configure(self, **changed: str) -> None:
        (self.config_dir / "backup.json").write_text(json.dumps({**self._config, **changed}))

    def install(self) -> None:
        link = self.config_dir / "release"
        link.unlink(missing_ok=True)
        link.symlink_to(release(self._server.version))

    def start(self) -> None:
        command = [sys.executable, "-I", self._tool.path, "log", str(self.config_dir / "backup.json")]
        with (self.config_dir / "log").open("ab") as log:
            self._process = subprocess.Popen(
                command, env=self._environment, stdout=log, stderr=log, start_new_session=True
            )

    @property
    def pid(self) -> int:
        return self._process.pid if self._process is not None else 0

    def stop(self, number: int = signal.SIGINT) -> None:
        """Stop the archiver and its children, as systemd does. With SIGINT, the archiver first saves what it read."""
        if self._process is not None:
            with contextlib.suppress(ProcessLookupError):  # the archiver has already exited
                os.killpg(self._process.pid, number)
            self._process.wait()
            eventually(functools.partial(has_ended, self._process.pid), why="its last process")

    def until(self) -> float:
        """Return the latest time that can be restored, or 0 if there is none."""
        spans = restorable_spans(
            list_chains(str(self.backups), "etcd"), list_local_snapshots(str(self.backups), "etcd")
        )
        return spans[-1][1] if spans else 0.0

    def reached(self, moment: float) -> int:
        """Return the member's last WAL index at a point in time. A restore uses the member with the highest index."""
        return max(last_index_at(chain.pieces, moment) for chain in list_chains(str(self.backups), "etcd"))

    def has_read_after(self, moment: float) -> bool:
        """Return whether a piece or the time journal records a read of the WAL after a point in time."""
        directory = archive_directory(str(self.backups), "etcd")
        found = list_chains(str(self.backups), "etcd")
        reads = [chain.pieces[-1].until for chain in found]
        reads += [read.time for chain in found for read in Journal(directory, chain.member_id).read()]
        return max(reads, default=0.0) > moment

    @property
    def is_archiving(self) -> bool:
        return self._server.running and self._process is not None and self._process.poll() is None

    def wait(self, moment: float | None = None) -> None:
        """Wait until a point in time is archived. The default is the current time."""
        expected = time.time() if moment is None else moment
        eventually(lambda: self.until() > expected, why=(self.config_dir / "log").read_text()[-2000:])


_started_archivers: list[Archiver] = []


def wait_for_archivers_to_read() -> None:
    """Wait until each running archiver has read everything that is in its member's WAL now."""
    now = time.time()
    for archiver in _started_archivers:
        if archiver.is_archiving:
            eventually(functools.partial(archiver.has_read_after, now), why="a read of the WAL")


class Moments:
    """A client that overwrites and deletes keys, and records their values at chosen points in time."""

    def __init__(self, cluster: Cluster, seed: int) -> None:
        self._cluster, self._chance = cluster, random.Random(seed)
        self.revision = 0
        self.values: dict[bytes, bytes] = {}
        self.noted: list[tuple[float, dict[bytes, bytes]]] = []

    def write(self, number: int) -> None:
        client = self._cluster.client(
            self._chance.choice([name for name, one in self._cluster.servers.items() if one.running])
        )
        for _write in range(number):
            key = b"/key/%02d" % self._chance.randrange(40)
            if self._chance.random() < 0.2:
                client.delete(key)
                self.values.pop(key, None)
            else:
                self.values[key] = b"%d" % self._chance.randrange(1 << 40)
                self.revision = client.put(key, self.values[key])

    def _is_everywhere(self) -> bool:
        indexes = {
            self._cluster.client(name).status().raft_index
            for name, server in self._cluster.servers.items()
            if server.running
        }
        return len(indexes) == 1

    def note(self) -> None:
        """Record the current values, at a time at which every archive has all earlier writes and no later write."""
        eventually(self._is_everywhere, why="all members have the same log")
        wait_for_archivers_to_read()
        self.noted.append((time.time(), dict(self.values)))
        wait_for_archivers_to_read()  # a write is dated to the last read before the write


def content(snapshot: str) -> dict[bytes, bytes]:
    """Return the keys and values in a snapshot, without the collection's own keys."""
    with contextlib.closing(Database(snapshot)) as database:
        keys = [
            key
            for key in latest_revisions(sort_by_key(revisions(database)))
            if not key.key.startswith(b"/quorum.etcd/")
        ]
        return {revision.key: database.read(revision.position, revision.size) for revision in keys}


@pytest.fixture
def archivers() -> t.Iterator[t.Callable[..., Archiver]]:
    def start(server: Server, directory: Path, **options: t.Any) -> Archiver:
        _started_archivers.append(Archiver(server, directory, **options))
        return _started_archivers[-1]

    yield start
    while _started_archivers:
        _started_archivers.pop().stop(signal.SIGKILL)


def restored(
    archiver: Archiver, version: str, directory: Path, moment: float | None = None, cluster: str = "etcd"
) -> dict[bytes, bytes]:
    """Restore a point in time from the WAL archive, and return its keys and values."""
    file = str(directory / f"{moment}.db")
    snapshot = write_snapshot_from_archive(
        Binaries(str(release(version))), str(archiver.backups), cluster, file, moment
    )
    verify(file)
    assert [path.name for path in directory.iterdir() if path.name.startswith(PARTIAL)] == []
    assert snapshot.revision
    return content(file)


def history(archiver: Archiver, version: str, logs: int = 1, **wanted: t.Any) -> tuple[list[Effect], list[Span]]:
    """Return the archive's changes and gaps. The archive is read ``logs`` times, to simulate several members."""
    kept = find_cluster_backups(str(archiver.backups), "etcd", ())
    selection = Wanted(**{"since": 0.0, "until": time.time(), "limit": 100_000, **wanted})
    reader = Reader(lambda _version: Binaries(str(release(version))), str(archiver.backups), selection)
    parts, gaps = choose_parts(kept.chains, kept.snapshots, selection.since, archiver.until())
    with lock_backup_directory(str(archiver.backups)):  # a backup would remove the reader's temporary files
        for part in logs * parts:
            reader.read(part)
    return list(reader.changes), gaps
