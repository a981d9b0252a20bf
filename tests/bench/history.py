#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the time to read the history of changes with the time that etcd needs to start from the same WAL.

The benchmark runs on loopback. It reports CPU time, because other programs also use the machine.

tests/bench/history.py [--revisions NUMBER]
"""

from __future__ import annotations

import argparse
import contextlib
import os
import resource
import sys
import tempfile
import time
from pathlib import Path

from ansible.plugins.loader import init_plugin_loader

_CACHE = str(Path(__file__).resolve().parents[2] / ".cache")
sys.path.insert(0, _CACHE)
init_plugin_loader([_CACHE])  # the collection reads its own data files

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import take_verified_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    ENTRY,
    as_integer,
    crc32c,
    decode_frame_length,
    encode_message,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.progress import cpu_seconds
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, history
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.wal_frames import frame

VERSION = ETCD_3_6
USERS = (b"ann", b"bob", b"eve")
KEYS = 10_000
PUT, HEADER = 4, 100  # protobuf field numbers in a raft request
AT_ONCE = 10_000


def extend(log: str, revisions: int) -> None:
    """Append one put request per revision to the WAL of a stopped member, in etcd's format."""
    path = wal.segments(log)[-1]
    term, last = wal.last_entry(log)
    checksum = as_integer(list(wal.read_records(path))[-1].get(2))
    start = wal._frame_offsets(path)[-1]
    with open(path, "rb") as written:
        written.seek(start)
        os.truncate(path, start + 8 + sum(decode_frame_length(int.from_bytes(written.read(8), "little"))))
    with open(path, "ab") as stream:
        for first in range(0, revisions, AT_ONCE):
            frames = []
            for count in range(first, min(first + AT_ONCE, revisions)):
                header = encode_message({1: 0xBEEF << 48 | count, 2: USERS[count % len(USERS)]})
                put = encode_message({1: b"/app/%05d" % (count % KEYS), 2: b"value-%010d" % count})
                entry = encode_message(
                    {1: 0, 2: term, 3: last + 1 + count, 4: encode_message({PUT: put, HEADER: header})}
                )
                checksum = crc32c(entry, checksum)
                frames.append(frame(ENTRY, entry, checksum))
            stream.write(b"".join(frames))
            stream.flush()


def measure(directory: Path, revisions: int) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(directory / "cluster", VERSION)
        stack.callback(cluster.close)
        server = cluster.bootstrap(1, ETCD_SNAPSHOT_COUNT="100000000").servers["n1"]  # replay the whole WAL
        archiver = Archiver(server, directory / "n1", every=30)
        stack.callback(archiver.stop)
        archiver.wait(0.0)
        server.stop()
        extend(str(server.data / "member" / "wal"), revisions)
        server.start()
        cluster.wait_healthy()
        started = cpu_seconds(server.process.pid if server.process else 0)
        print(f"{revisions:,} revisions: etcd starts with their log in {started:.1f} s", flush=True)
        archived = time.time()
        archiver.wait(archived)
        find("all", archiver, started)
        find("the last seconds", archiver, started, since=archived)
        server.stop()
        server.start(ETCD_SNAPSHOT_COUNT="10000")  # the usual value for members
        cluster.wait_healthy()
        own = Binaries(str(release(VERSION)), {"ETCDCTL_ENDPOINTS": server.client_url})
        taken = take_verified_snapshot(own, str(archiver.backups), "etcd")
        cluster.client().put(b"/app/last", b"")
        archiver.wait()
        find("what is later than a snapshot", archiver, started, since=taken.time)


def find(what: str, archiver: Archiver, started: float, since: float = 0.0) -> None:
    began = processor_seconds()
    history(archiver, VERSION, limit=100, since=since)
    taken = processor_seconds() - began
    memory = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10
    print(f"{what}: found in {taken:.1f} s ({taken / started:.1f} times as long), with {memory} MiB", flush=True)


def processor_seconds() -> float:
    """Return the CPU time of this process and of its child processes that have exited."""
    return sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--revisions", type=int, default=1_000_000)
    with tempfile.TemporaryDirectory(dir=Path(__file__).resolve().parents[2] / ".cache") as directory:
        measure(Path(directory), parser.parse_args().revisions)


if __name__ == "__main__":
    main()
