#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the CPU time that a restore needs to end the leases in a snapshot, on loopback.

tests/bench/leases.py [--keys NUMBER] [--version VERSION]
"""

from __future__ import annotations

import argparse
import dataclasses
import os
import sys
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

from ansible.plugins.loader import init_plugin_loader

_CACHE = str(Path(__file__).resolve().parents[2] / ".cache")
sys.path.insert(0, _CACHE)
init_plugin_loader([_CACHE])  # the collection reads its own data files

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.prepare import prepare_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.provide import provide_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import pack_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.replay import apply_requests
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import encode_message
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

PUT_FIELD, GRANT_FIELD, HEADER_FIELD = 4, 8, 100  # in etcd's message InternalRaftRequest
# The seconds for which each key's own lease is granted.
CASES = {"no leases": 0, "long leases": 3600, "short leases": 60}


def generate_requests(keys: int, lease_seconds: int) -> t.Iterator[bytes]:
    for number in range(1, keys + 1):
        lease = (0x694D77AA9E38 << 16) + number if lease_seconds else 0
        if lease:
            yield encode_message({GRANT_FIELD: encode_message({1: lease_seconds, 2: lease}), HEADER_FIELD: b""})
        put = encode_message({1: b"/services/%08d" % number, 2: bytes(100), 3: lease})
        yield encode_message({PUT_FIELD: put, HEADER_FIELD: b""})


def write_snapshot(directory: Path, version: str, requests: t.Iterable[bytes]) -> str:
    """Write a snapshot of a new cluster after these requests, and return its path."""
    snapshot, data_dir = str(directory / "snapshot.db"), str(directory / "filled")
    cluster = Cluster(directory / "cluster", version)
    try:
        programs = Binaries(str(release(version)), {"ETCDCTL_ENDPOINTS": cluster.bootstrap(1).endpoints[0]})
        programs.save(snapshot)
    finally:
        cluster.close()
    programs.restore(snapshot, data_dir)
    apply_requests(programs, data_dir, requests)
    pack_snapshot(data_dir, snapshot)
    return snapshot


def measure_cpu_seconds(request: RestoreRequest) -> tuple[float, float]:
    """Provide and prepare a snapshot, and return the CPU time of Python and of etcd's binaries."""
    before = os.times()
    provide_snapshot(request, mock.Mock())
    prepare_data(request, mock.Mock())
    user, system, children_user, children_system, _elapsed = (end - start for start, end in zip(before, os.times()))
    return user + system, children_user + children_system


def measure(directory: Path, version: str, keys: int, case: str) -> None:
    request = RestoreRequest(
        Owner.current(),
        service="etcd",
        config_dir=str(directory),
        data_dir=str(directory / "restored"),
        release=str(release(version)),
        snapshot=write_snapshot(directory, version, generate_requests(keys, CASES[case])),
        keep=True,
        name="n1",
        peer_urls=("http://127.0.0.1:2380",),
        initial_cluster="n1=http://127.0.0.1:2380",
        token="restored",
        bump=1,
        rehearse=True,
    )
    for choice in ("keep", "end"):
        python, etcd = measure_cpu_seconds(dataclasses.replace(request, end_leases=choice == "end"))
        print(f"{keys:,} keys, {case}, {choice}: {python + etcd:.1f} CPU s, of which {python:.1f} s in Python")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--keys", type=int, default=100_000)
    parser.add_argument("--version", default=ETCD_3_6)
    arguments = parser.parse_args()
    for case in CASES:
        with tempfile.TemporaryDirectory(dir=_CACHE) as directory:
            measure(Path(directory), arguments.version, arguments.keys, case)


if __name__ == "__main__":
    main()
