# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test restores from a repository after a member's machine was reset to a disk image, or had a wrong clock."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import (
    write_snapshot_from_archive,
    write_snapshot_from_repository,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.scheduled import back_up
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver, log_pruning, timeline
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import time_text
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.integration.archiving import content
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, debian_program, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import PlainRestic

VERSION = ETCD_3_6
Values = dict[bytes, bytes]


class Machine:
    """The only member of a cluster, with the steps that its backup units take."""

    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self._cluster, self._server, self._directory = cluster, cluster.servers["n1"], directory
        self.backups = directory / "backups"
        self.programs = Binaries(str(release(VERSION)), {"ETCDCTL_ENDPOINTS": self._server.client_url})
        values = {
            "cluster": "etcd",
            "directory": str(self.backups),
            "config_dir": str(directory),
            "metrics": "",
            "every": 3600,
            "keep": 86400,
            "offset": 0,
            "log_every": 60,
            "data_dir": str(self._server.data),
            "programs": self.programs.directory,
            "connection": self.programs.connection,
        }
        (directory / "backup.json").write_text(json.dumps(values))
        self._config = BackupConfig.parse(json.dumps(values), str(directory))
        self._archive: archiver.Archive | None = None
        self.values: Values = {}
        self.backups.mkdir(mode=0o700)

    def write(self, prefix: bytes, count: int) -> None:
        for number in range(count):
            self.values[b"/%s/%d" % (prefix, number)] = prefix
            self._cluster.client().put(b"/%s/%d" % (prefix, number), prefix)
        database, last_key = self._server.data / "member" / "snap" / "db", b"/%s/%d" % (prefix, count - 1)
        eventually(lambda: last_key in database.read_bytes(), why="etcd has written its database")

    def store_log(self) -> float:
        """Archive and upload the WAL, and return a point in time that includes all writes."""
        self._archive = self._archive or archiver.Archive(
            str(self.backups), "etcd", *archiver.find_wal_and_snap_directories(self._config), time.time
        )
        self._archive.read()
        moment = time.time()
        eventually(lambda: int(time.time()) > moment, why="the next second, since names of files have whole seconds")
        self._archive.read()
        self._archive.write()
        archiver.maintain_archive(self._config, self._archive.member_id)
        return moment

    def back_up(self) -> None:
        back_up(self._config, self.programs, verification.Cluster(self.programs))

    def copy_disks(self, *, to_image: bool) -> None:
        """Switch the machine off, copy its disks to the image or back, and start it."""
        self._server.kill()
        for path in (self._server.data, self.backups):
            image = self._directory / "image" / path.name
            source, target = (path, image) if to_image else (image, path)
            shutil.rmtree(target, ignore_errors=True)
            shutil.copytree(source, target)
        self._archive = None
        self._server.start()
        self._cluster.wait_healthy()

    def restored(self, moment: float | None = None) -> Values:
        """Return the keys that a new machine gets from the repository."""
        file = os.path.join(tempfile.mkdtemp(dir=self._directory), "restore.db")
        write_snapshot_from_repository(self.programs, OwnBackups(WantedCluster(), "etcd", {}), "etcd", file, moment)
        return content(file)


@pytest.fixture(params=["stand-in", pytest.param("restic", marks=pytest.mark.soak)])
def machine(
    request: pytest.FixtureRequest, clusters: t.Callable[..., Cluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Machine:
    monkeypatch.setenv("RESTIC_REPOSITORY", str(tmp_path / "repository"))
    if request.param == "restic":
        monkeypatch.setenv("RESTIC_PASSWORD", "secret")
        monkeypatch.setenv("PATH", os.path.dirname(debian_program("restic")), prepend=os.pathsep)
        create_repository(tmp_path / "repository", "secret")
    else:
        PlainRestic(tmp_path / "repository", monkeypatch)
    monkeypatch.setattr(log_pruning, "MAX_REPLACED_UPLOADS", 0)
    # With an early raft snapshot, the archive does not begin with the cluster, and needs a snapshot as its base.
    machine = Machine(clusters(VERSION).bootstrap(1, ETCD_SNAPSHOT_COUNT="10"), tmp_path)
    machine.write(b"before", 15)
    machine.store_log()
    return machine


def test_both_timelines_are_restored_after_a_reset_to_an_image(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(timeline, "CLOCK_SKEW_SECONDS", 0.5)  # a real reset takes minutes
    of_image = dict(machine.values)
    machine.copy_disks(to_image=True)
    machine.store_log()
    machine.write(b"lost", 8)
    machine.back_up()
    machine.write(b"lost later", 4)
    before_reset, lost = machine.store_log(), machine.values
    not_stored = int(time.time()) + 1.1
    eventually(lambda: time.time() > not_stored + 1, why="a moment after the last upload")

    machine.copy_disks(to_image=False)
    machine.values = of_image
    machine.store_log()
    assert machine.restored(before_reset) == lost
    assert machine.restored() == lost, "the previous timeline goes further"

    machine.write(b"after", 20)
    after_reset = machine.store_log()
    assert machine.restored(after_reset) == machine.values, "the last snapshot is of the previous timeline"
    assert machine.restored() == machine.values
    assert machine.restored(before_reset) == lost
    with pytest.raises(SnapshotError, match=time_text(not_stored)):
        machine.restored(not_stored)


def test_a_clock_that_was_ahead_hides_no_writes(machine: Machine, tmp_path: Path) -> None:
    """The snapshot from the future is the newest snapshot at first, and is the base for the WAL after it."""
    machine.write(b"ahead", 3)
    now = time.time
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(time, "time", lambda: now() + 180 * 86400)
        machine.back_up()
    machine.write(b"corrected", 3)
    machine.store_log()
    assert machine.restored() == machine.values
    machine.write(b"not archived", 3)
    machine.back_up()
    assert machine.restored() == machine.values
    machine.store_log()
    write_snapshot_from_archive(machine.programs, str(machine.backups), "etcd", str(tmp_path / "latest.db"))
    assert content(str(tmp_path / "latest.db")) == machine.values
