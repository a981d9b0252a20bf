# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test real databases and data directories in the formats that users may have as backups."""

from __future__ import annotations

import gzip
import shutil
import tarfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats.convert import convert
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import hash_snapshot
from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_5, ETCD_3_6, NEWEST_VERSION
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

VERSIONS = soak_except(ALL_VERSIONS, [ETCD_3_6])


class Crashed(t.NamedTuple):
    """A data directory whose database has the revision ``stored``, and whose WAL reaches the revision ``written``."""

    data: Path
    stored: int
    written: int


def crash(cluster: Cluster, directory: Path) -> Crashed:
    """Copy the data of a single member to ``directory``, with ``/app/late`` only in the WAL."""
    server = cluster.servers["n1"]
    stored = max(cluster.client().put(b"/app/%d" % number, b"v" * 1000) for number in range(20))
    server.stop()
    database = (server.data / "member/snap/db").read_bytes()
    server.start()
    cluster.wait_healthy()
    written = cluster.client().put(b"/app/late", b"v")
    server.kill()
    shutil.copytree(server.data, directory, ignore=shutil.ignore_patterns("*.tmp"))
    (directory / "member/snap/db").write_bytes(database)
    return Crashed(directory, stored, written)


@pytest.mark.parametrize("version", VERSIONS)
def test_etcd_starts_with_the_converted_data(clusters: t.Callable[..., Cluster], tmp_path: Path, version: str) -> None:
    crashed = crash(clusters(version).bootstrap(1), tmp_path / "data")
    programs, file = Binaries(str(release(version))), str(tmp_path / "snapshot.db")

    def restored_revision(backup: Path) -> int:
        convert(str(backup), file, lambda: programs)
        return hash_snapshot(programs, file, str(tmp_path)).revision

    with tarfile.open(tmp_path / "archive", "w:gz", compresslevel=1) as archive:
        archive.add(crashed.data, "var/lib/etcd")
    assert restored_revision(tmp_path / "archive") == crashed.written
    assert restored_revision(crashed.data / "member/snap/db") == crashed.stored
    for wal in (crashed.data / "member/wal").iterdir():
        wal.write_bytes(b"garbage" * 1000)
    assert restored_revision(crashed.data) == crashed.stored


@pytest.mark.soak
def test_a_newer_etcd_loses_no_write_of_an_older_wal(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    """Before 3.7.4, etcd 3.7 cannot read the v2 requests with which members of etcd 3.5 publish themselves."""
    crashed = crash(clusters(ETCD_3_5).bootstrap(1), tmp_path / "data")
    file = str(tmp_path / "snapshot.db")
    programs = Binaries(str(release(NEWEST_VERSION)))
    convert(str(crashed.data), file, lambda: programs)
    assert hash_snapshot(programs, file, str(tmp_path)).revision == crashed.written


def test_the_modules_read_other_formats(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    crashed = crash(cluster, tmp_path / "data")
    cluster.servers["n1"].start()
    cluster.wait_healthy()
    cluster.client().delete(b"/app/", prefix=True)
    packed = tmp_path / "backup"
    packed.write_bytes(gzip.compress((crashed.data / "member/snap/db").read_bytes()))
    assert ModuleProcess("usage_info", {"snapshot": str(packed)}).result["total"]["count"] == 20

    options = {"endpoints": cluster.endpoints, "prefixes": ["/app/"], "programs": str(release(ETCD_3_6))}
    checked = ModuleProcess("restore_keys", {**options, "snapshot": str(packed), "_ansible_check_mode": True}).result
    assert checked["created"]["count"] == 20
    assert not cluster.client().get_prefix(b"/app/").entries
    assert ModuleProcess("restore_keys", {**options, "snapshot": str(crashed.data)}).result["created"]["count"] == 21
    assert cluster.client().get(b"/app/late") is not None
