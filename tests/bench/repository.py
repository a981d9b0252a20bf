# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure how the cost of uploads and restores grows with the age of a restic repository, on loopback.

tests/bench/repository.py [--uploads NUMBER] [--suite DEBIAN_RELEASE]

Three members take turns. restic and the host tool's code are real, but the clock runs faster, and no etcd runs: the WAL
consists of random bytes, and a restore ends when its downloads are complete. The bytes that an upload reads are a
median. The other costs of an upload are means, which include pruning. Files are counted when they are most numerous.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
import types
import typing as t
from pathlib import Path
from unittest import mock

from ansible.plugins.loader import init_plugin_loader

_CACHE = str(Path(__file__).resolve().parents[2] / ".cache")
sys.path.insert(0, _CACHE)
init_plugin_loader([_CACHE])  # the collection reads its own data files

from ansible_collections.quorum.etcd.plugins.module_utils._backup import point_in_time
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import scheduled
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver, pieces
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.integration.rest_server import RestServer
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import restic_of
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import with_checksum

PERIOD_SECONDS = 60
PIECE_BYTES = 100_000
PERIODS_PER_SNAPSHOT = 60
PERIODS_PER_RAFT_SNAPSHOT = 10
AVERAGED_UPLOADS = 60  # includes one pruning
MAX_GROWTH = 2.0
MAX_READ_SHARE = 0.1
ETCDCTL = mock.Mock(run_etcdctl=lambda *_words: {})


class Cost(t.NamedTuple):
    """What this process and its restic processes have used."""

    bytes_read: float
    cpu_seconds: float
    requests: float


class Member:
    """The backup directory and restic's cache on one host. The files are at ``directory`` only during ``working``."""

    def __init__(self, directory: Path, member_id: str) -> None:
        self._directory, self._parked = directory, directory.with_name(member_id)
        self.id, self.cache, self.backups = member_id, directory / "cache", directory / "backups"
        self.chain = Path(pieces.archive_directory(str(self.backups), "etcd"), pieces.chain_name(0, member_id, "c1"))
        self.chain.mkdir(parents=True)
        paths = (str(directory), str(self.backups), str(directory))
        self.config = BackupConfig("etcd", "", *paths, 3600, 90 * 86400, PERIOD_SECONDS)
        directory.rename(self._parked)

    @contextlib.contextmanager
    def working(self) -> t.Iterator[None]:
        """Move the files into place. All hosts use the same path, by which restic would choose an entry's parent."""
        self._parked.rename(self._directory)
        yield
        self._directory.rename(self._parked)

    def write_piece(self, index: int) -> None:
        """Archive a period with one entry."""
        now = time.time()
        content = pieces.Content(0, ("a.wal", 0, 0, index), index, 2, ((now - 1, index),), until=now)
        raft = index if index % PERIODS_PER_RAFT_SNAPSHOT == 1 else None
        piece = pieces.Piece("", index - 1, now, index, raft)
        pieces.write_piece(str(self.chain), piece, content, os.urandom(PIECE_BYTES))

    def write_snapshot(self, index: int) -> Snapshot:
        database, path = FakeStore(), self.backups / f"etcd-{pieces.format_timestamp(time.time())}-{self.id}.db"
        database.index = index
        size = path.write_bytes(with_checksum(database.encode()))
        snapshot = Snapshot(str(path), "etcd", "c1", self.id, "3.6.0", 1, time.time(), size)
        Path(f"{path}.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
        return snapshot


@contextlib.contextmanager
def measuring(server: RestServer, costs: list[Cost]) -> t.Iterator[None]:
    """Append the cost of the ``with`` block to a list. The kernel adds the I/O of ended children to their parent."""

    def read_totals() -> Cost:
        return Cost(int(Path("/proc/self/io").read_text().split()[1]), sum(os.times()[:4]), server.requests.value)

    before = read_totals()
    yield
    costs.append(Cost(*(end - start for start, end in zip(before, read_totals()))))


def count_restore_requests(server: RestServer, directory: Path) -> float:
    """Download the latest state with an empty cache."""

    def skip_replay(_programs: object, replay: point_in_time.Replay, *_arguments: object) -> Snapshot:
        for piece in (replay.raft, *replay.pieces):
            pieces.read_piece(piece.path)
        return dataclasses.replace(replay.base, time=replay.time)

    costs: list[Cost] = []
    with tempfile.TemporaryDirectory(dir=directory) as target, measuring(server, costs):
        repository = OwnBackups(WantedCluster(("c1",)), "etcd", {"RESTIC_CACHE_DIR": target})
        with mock.patch.object(point_in_time, "_write_snapshot", skip_replay):
            restored = point_in_time.write_snapshot_from_repository(ETCDCTL, repository, "etcd", f"{target}/etcd.db")
    assert restored.time == time.time(), restored
    return costs[0].requests


def count_files(directory: Path) -> int:
    return sum(path.is_file() for path in directory.rglob("*"))


def age_repository(directory: Path, server: RestServer, ages: t.Sequence[int]) -> t.Iterator[dict[str, float]]:
    """Run the members' backups, and yield the figures at each age, which is a number of uploads."""
    members = [Member(directory / "host", member_id) for member_id in ("1f", "2f", "3f")]
    start = (time.time() // 86400 + 1) * 86400  # the daily pruning of snapshots must not fall into a measurement
    index_files, cache_files = [], []
    costs: list[Cost] = []
    for index in range(1, max(ages) + 1):
        period = int(start // PERIOD_SECONDS) + index
        with mock.patch.object(time, "time", lambda period=period: float(period * PERIOD_SECONDS)):
            for member in members:
                with member.working():
                    member.write_piece(index)
                    if index == 1:  # every member needs a base for its archive
                        member.write_snapshot(index)
            member = members[archiver.rotate_turn(period, len(members)) % len(members)]
            os.environ["RESTIC_CACHE_DIR"] = str(member.cache)
            with member.working():
                if index % PERIODS_PER_SNAPSHOT == 1:
                    scheduled.store(member.config, ETCDCTL, member.write_snapshot(index))
                with measuring(server, costs):
                    archiver.maintain_archive(member.config, member.id)
                cache_files.append(count_files(member.cache))
            index_files.append(count_files(server.directory / "index"))
            if index in ages:
                mean = Cost(*map(statistics.mean, zip(*costs[-AVERAGED_UPLOADS:])))
                yield {
                    "archive, kB": index * PIECE_BYTES / 1000,
                    "upload: read, kB": statistics.median(cost.bytes_read for cost in costs[-AVERAGED_UPLOADS:]) / 1000,
                    "  with pruning": mean.bytes_read / 1000,
                    "upload: CPU, ms": 1000 * mean.cpu_seconds,
                    "upload: requests": mean.requests,
                    "restore: requests": count_restore_requests(server, directory),
                    "index files": max(index_files[-AVERAGED_UPLOADS:]),
                    "cache files": max(cache_files[-AVERAGED_UPLOADS:]),
                }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--uploads", type=int, default=100, help="the lower age; the higher age is ten times as much")
    parser.add_argument("--suite", default="bookworm", help="the Debian release whose restic is used, such as sid")
    arguments = parser.parse_args()
    restic, ages = restic_of(arguments.suite), (arguments.uploads, 10 * arguments.uploads)
    os.environ["PATH"] = os.pathsep.join([os.path.dirname(restic), os.environ["PATH"]])
    subprocess.run([restic, "version"], check=True)
    cluster = types.SimpleNamespace(voters=3, ids=("c1",), branches=(), is_own_turn=lambda _turn: True)
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        directory = Path(name)
        os.environ.update(create_repository(directory / "repository", "secret"))
        server = stack.enter_context(stack.enter_context(RestServer(directory / "repository")).running())
        os.environ["RESTIC_REPOSITORY"] = server.location
        stack.enter_context(mock.patch.object(archiver, "Cluster", return_value=cluster))
        stack.enter_context(mock.patch.object(archiver, "scheduled_binaries", return_value=ETCDCTL))
        young, old = age_repository(directory, server, ages)
    print(f"{'uploads':20}{ages[0]:10,}{ages[1]:10,}")
    for figure in young:
        print(f"{figure:20}{young[figure]:10,.0f}{old[figure]:10,.0f}")
    is_bounded = all(
        old[figure] <= MAX_GROWTH * young[figure] for figure in ("upload: requests", "restore: requests", "index files")
    )
    reads_little = all(each["upload: read, kB"] < MAX_READ_SHARE * each["archive, kB"] for each in (young, old))
    return 0 if is_bounded and reads_little else 1


if __name__ == "__main__":
    sys.exit(main())
