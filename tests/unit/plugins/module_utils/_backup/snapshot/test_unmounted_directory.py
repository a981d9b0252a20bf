# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No backup is written below a share that is not mounted."""

from __future__ import annotations

import functools
import threading
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import directory, verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._machine.mounts import unmounted_parent
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ROOT_MOUNT, SHARE = "/dev/sda / ext4 rw 0 0\n", "nas:/backups /mnt/nas nfs nofail 0 0\n"


def write_files(root: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def test_backups_wait_for_their_share(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_files(tmp_path, {"etc/fstab": ROOT_MOUNT + SHARE, "proc/1/mounts": ROOT_MOUNT})
    monkeypatch.setattr(directory, "unmounted_parent", functools.partial(unmounted_parent, root=str(tmp_path)))

    def mount() -> None:
        write_files(tmp_path, {"proc/1/mounts": ROOT_MOUNT + SHARE})
        directory.require_mounted("/mnt/nas/etcd")

    tried(
        lambda: directory.require_mounted("/mnt/nas/etcd"),
        lambda: directory.require_mounted("/mnt/nas2"),
        mount,
        mentions=["etcd_backup_dir"],
    )


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        pytest.param({"etc/systemd/system/mnt-nas.mount": "[Mount]"}, "/mnt/nas", id="a mount unit"),
        pytest.param({"etc/systemd/system/mnt-nas.mount": ""}, "", id="a masked unit"),
        pytest.param({"usr/lib/systemd/system/mnt-nas.mount": "[Mount]"}, "", id="a unit of the distribution"),
        pytest.param({"etc/fstab": SHARE, "proc/self/mounts": SHARE}, "/mnt/nas", id="a bind mount of the sandbox"),
        pytest.param({"etc/fstab": SHARE.replace("/mnt/nas", "/mnt/nas/below")}, "", id="a share below the directory"),
        pytest.param({"etc/fstab": SHARE, "proc/1/mounts": ""}, "", id="no mount table"),
    ],
)
def test_only_a_configured_mount_point_above_the_directory_counts_as_unmounted(
    files: dict[str, str], expected: str, tmp_path: Path
) -> None:
    write_files(tmp_path, {"proc/1/mounts": ROOT_MOUNT, **files})
    assert unmounted_parent("/mnt/nas", root=str(tmp_path)) == expected


def test_neither_snapshots_nor_the_wal_are_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    backups = tmp_path / "share/etcd"
    monkeypatch.setattr(directory, "unmounted_parent", lambda _path: str(backups.parent))
    monkeypatch.setattr(verification, "Cluster", mock.Mock())
    config = BackupConfig(cluster="etcd", directory=str(backups))
    monkeypatch.setattr(archiver, "find_wal_and_snap_directories", lambda _config: ("/wal", "/data"))

    with pytest.raises(directory.NotMounted):
        verification.take_verified_snapshot(mock.Mock(), str(backups), "etcd")
    with pytest.raises(directory.NotMounted):
        archiver.archive_with_retries(config, threading.Event())

    assert not backups.parent.exists()
