# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import types
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import disks
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.disks import observe_disks
from ansible_collections.quorum.etcd.plugins.module_utils._machine.mounts import Mount, parse_mountinfo

ROOT_MOUNT = "1 0 0:999 / / rw shared:1 - ext4 /dev/sda1 rw"


def use_mounts(monkeypatch: pytest.MonkeyPatch, *lines: str) -> None:
    monkeypatch.setattr(disks, "read_mounts", lambda: parse_mountinfo("\n".join((ROOT_MOUNT, *lines))))


@pytest.mark.parametrize(
    ("file_system", "expected"),
    [
        ("tmpfs tmpfs rw", True),
        ("ramfs none rw", True),
        ("ext4 /dev/zram0 rw", True),
        ("xfs /dev/ram1 rw", True),
        ("ext4 /dev/mapper/ram0 rw", False),
        ("overlay overlay rw,lowerdir=/a,upperdir=ROOT/memory,workdir=/b", True),
        ("overlay overlay rw,lowerdir=ROOT/memory,upperdir=ROOT,workdir=/b", False),
        ("overlay overlay rw,lowerdir=/a,upperdir=ROOT/memory/of-another-namespace,workdir=/b", False),
    ],
)
def test_a_future_directory_has_the_file_system_that_its_path_leads_to(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, file_system: str, expected: bool
) -> None:
    for name in ("disk", "memory"):
        (tmp_path / name).mkdir()
    (tmp_path / "link").symlink_to("disk/missing")
    use_mounts(
        monkeypatch,
        f"2 1 0:998 / {tmp_path}/memory rw - tmpfs tmpfs rw",
        f"3 1 0:997 / {tmp_path}/disk rw shared:2 - {file_system.replace('ROOT', str(tmp_path))}",
    )
    (disk,) = observe_disks([f"{tmp_path}/link/data", f"{tmp_path}/link/data/"])
    assert (disk.path, disk.mount_point, disk.in_memory) == (f"{tmp_path}/link/data", f"{tmp_path}/disk", expected)


def test_a_hidden_mount_does_not_count(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    device = f"{os.major(tmp_path.stat().st_dev)}:{os.minor(tmp_path.stat().st_dev)}"
    hidden = f"2 1 0:998 / {tmp_path} rw - tmpfs tmpfs rw"
    use_mounts(monkeypatch, hidden, f"3 1 {device} / {tmp_path.parent} rw - xfs /dev/sdb rw")
    assert [disk.file_system for disk in observe_disks([str(tmp_path)])] == ["xfs"]


@pytest.mark.parametrize(("blocks", "expected"), [(100, 40960), (0, None)])
def test_the_free_space_excludes_the_reserve_of_root_and_is_unknown_without_a_size(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, blocks: int, expected: int | None
) -> None:
    space = types.SimpleNamespace(f_blocks=blocks, f_bfree=15, f_bavail=10, f_frsize=4096)
    monkeypatch.setattr(os, "statvfs", lambda _path: space)
    assert [disk.free for disk in observe_disks([str(tmp_path)])] == [expected]


def test_only_the_allocated_space_of_wal_files_counts(tmp_path: Path) -> None:
    for name in ("0-0.wal", "0.tmp", "other", "1.tmp"):
        with (tmp_path / name).open("wb") as file:
            file.write(os.urandom(1 << 16) if name != "1.tmp" else b"")
            file.truncate(1 << 20)
            os.fsync(file)
    (disk,) = observe_disks([str(tmp_path)])
    assert 2 << 16 <= disk.wal_size < 3 << 16


def test_a_file_system_that_is_not_mounted_is_unknown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(disks, "unmounted_parent", lambda _path: str(tmp_path))
    assert observe_disks([str(tmp_path / "data")]) == ()


def test_a_directory_that_cannot_be_examined_is_unknown(tmp_path: Path) -> None:
    (tmp_path / "loop").symlink_to("loop")
    assert observe_disks([str(tmp_path / "loop" / "data"), "relative"]) == ()


def test_the_datasets_of_a_zfs_pool_share_their_space(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sources = {"data": "tank/etcd", "backups": "tank/backups/etcd", "other": "tank2"}
    mounts = []
    for number, (name, source) in enumerate(sources.items()):
        (tmp_path / name).mkdir()
        mounts.append(Mount(f"0:{number}", "/", str(tmp_path / name), "zfs", source))
    monkeypatch.setattr(f"{observe_disks.__module__}.read_mounts", lambda: mounts)
    data, backups, other = observe_disks(str(tmp_path / name) for name in sources)
    assert data.device == backups.device != other.device
