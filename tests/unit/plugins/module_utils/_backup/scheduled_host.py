# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a host with a backup schedule, a fake disk and a fake clock."""

from __future__ import annotations

import dataclasses
import shutil
import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.disk_usage import measure_file
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import scheduled
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import LastTurn, write_last_turn
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import Cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT

MIB, HOUR, DAY = 1 << 20, 3600, 86400
NOW = 100 * DAY
DATABASE = MIB
RESERVE = 7 * 64_000_000 + DATABASE + 16 * MIB  # what disk-space-low asks for
UNVERIFIED = DATABASE + RESERVE
VERIFIED = 2 * DATABASE + 160 * MIB + RESERVE + 1


class Host:
    """A member whose data and backups share a disk. A snapshot is due every day, and is kept for a week."""

    def __init__(self, archived: ArchivedMember, etcd: FakeEtcd, clock: FakeClock, patch: pytest.MonkeyPatch) -> None:
        self.archived, self.etcd, self.clock = archived, etcd, clock
        self.directory, self.config_dir = str(archived.backups), archived.backups.parent
        self.config = BackupConfig("etcd", "", str(self.config_dir), self.directory, "", DAY, 7 * DAY)
        (self.config_dir / "etcd.env").write_text(f'ETCD_DATA_DIR="{self.config_dir}/data"\n')
        clock.now = NOW
        self.clock_error_seconds = 0
        patch.setattr(time, "time", lambda: clock.now + self.clock_error_seconds)
        patch.setattr(scheduled, "scheduled_binaries", lambda _config: etcd.binaries)
        self.capacity_bytes = 1 << 40
        self.snapshot_bytes = 0
        self.counted_files = "*.db"
        patch.setattr(shutil, "disk_usage", lambda _path: FakeDisk(self.capacity_bytes - self._count_used_bytes()))

    def configure(self, **settings: t.Any) -> None:
        self.config = dataclasses.replace(self.config, **settings)

    def _count_used_bytes(self) -> int:
        return sum(measure_file(str(path)) for path in self.archived.backups.glob(self.counted_files))

    def add(self, *ages_in_days: float, is_stored: bool = False, **description: t.Any) -> list[Snapshot]:
        """Add verified snapshots with these ages."""
        description = {"proven": True, **description}
        added = [self.archived.save_snapshot(NOW - age * DAY, **description) for age in ages_in_days]
        for snapshot in added if is_stored else ():
            Restic("etcd", ENVIRONMENT).store(snapshot, keep=0)
        self.snapshot_bytes = measure_file(added[0].path)
        return added

    def leave_free(self, free_bytes: int, *, less_snapshots: int = 0) -> None:
        self.capacity_bytes = self._count_used_bytes() + free_bytes - less_snapshots * self.snapshot_bytes

    def take(self) -> Snapshot:
        """Take a scheduled snapshot as the only member with a turn, which keeps seven snapshots whatever their age."""
        seen = Cluster(self.etcd.binaries)
        seen.voters = 1
        return scheduled.take_with_retention(self.config, self.etcd.binaries, seen)

    def tidy(self) -> None:
        """Apply the rules between two turns."""
        write_last_turn(self.config, LastTurn("c1", 1, DATABASE))
        scheduled.tidy_directory(self.config)

    def try_to_take(self) -> Snapshot | None:
        try:
            return self.take()
        except SnapshotError:
            return None

    @property
    def ages(self) -> list[float]:
        """The ages of the local snapshots in days, newest first."""
        return [(NOW - snapshot.time) / DAY for snapshot in list_local_snapshots(self.directory)]
