# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.mounts import missing_mounts

DATA, WAL = "/srv/etcd", "/srv/etcd/member/wal"
ROOT = "/dev/vda1 / ext4 rw 0 0\n"
DISK = "/dev/vdb1 /srv/etcd ext4 rw 0 0\n"


class Machine:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.write("proc/self/mounts", ROOT)

    def write(self, path: str, text: str = "") -> None:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def missing(self, *paths: str) -> tuple[str, ...] | None:
        return missing_mounts(paths or (DATA, WAL), root=str(self.root))


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    return Machine(tmp_path)


def test_nothing_is_missing_without_a_configured_mount(machine: Machine) -> None:
    assert machine.missing() == ()
    machine.write("etc/fstab", f"# <file system> <mount point>\n{ROOT}/dev/vdc1 none swap sw 0 0\nUUID=1 /home xfs\n")
    machine.write("run/systemd/generator/-.mount")
    machine.write("usr/lib/systemd/system/dev-hugepages.mount")
    assert machine.missing() == ()


@pytest.mark.parametrize("point", ["/srv", "/srv/etcd", "/srv/etcd/", "/srv/etcd/member/wal", "/srv/etcd/member"])
def test_an_unmounted_fstab_entry_is_missing(machine: Machine, point: str) -> None:
    machine.write("etc/fstab", f"{ROOT}UUID=1\t{point}  ext4  noauto,nofail 0 2\n")
    assert machine.missing() == (point.rstrip("/"),)
    machine.write("proc/self/mounts", f"{ROOT}/dev/vdb1 {point} ext4 rw 0 0\n")
    assert machine.missing() == ()


@pytest.mark.parametrize("directory", ["etc/systemd/system", "run/systemd/generator", "usr/lib/systemd/system"])
def test_an_inactive_mount_unit_is_missing(machine: Machine, directory: str) -> None:
    machine.write(f"{directory}/srv-etcd.mount")
    assert machine.missing() == ("/srv/etcd",)
    machine.write("proc/self/mounts", ROOT + DISK)
    assert machine.missing() == ()


def test_escaped_mount_points_are_decoded(machine: Machine) -> None:
    path = "/srv/my etcd-é"
    machine.write("etc/systemd/system/srv-my\\x20etcd\\x2d\\xc3\\xa9.mount")
    assert machine.missing(path) == (path,)
    machine.write("proc/self/mounts", "/dev/vdb1 /srv/my\\040etcd-é ext4 rw 0 0\n")
    assert machine.missing(path) == ()


def test_a_failed_automount_is_missing(machine: Machine) -> None:
    machine.write("etc/fstab", DISK)
    machine.write("proc/self/mounts", f"{ROOT}systemd-1 /srv/etcd autofs rw,fd=42 0 0\n")
    assert machine.missing() == ("/srv/etcd",)
    machine.write("proc/self/mounts", f"{ROOT}systemd-1 /srv/etcd autofs rw,fd=42 0 0\n{DISK}")
    assert machine.missing() == ()


def test_a_link_to_the_data_is_resolved(machine: Machine, tmp_path: Path) -> None:
    disk, link = tmp_path / "disk", tmp_path / "etcd"
    link.symlink_to(disk / "etcd")
    machine.write("etc/fstab", f"/dev/vdb1 {disk} ext4\n")
    assert machine.missing(str(link)) == (str(disk),)


def test_a_link_to_a_mount_point_is_resolved(machine: Machine, tmp_path: Path) -> None:
    (tmp_path / "disk").mkdir()
    link = tmp_path / "etcd"
    link.symlink_to(tmp_path / "disk")
    machine.write("etc/fstab", f"/dev/vdb1 {link} ext4\n")
    machine.write("proc/self/mounts", f"/dev/vdb1 {tmp_path / 'disk'} ext4 rw\n")
    assert machine.missing(str(link)) == ()


def test_an_unreadable_configuration_makes_the_mounts_unknown(machine: Machine) -> None:
    (machine.root / "etc/fstab").mkdir(parents=True)
    assert machine.missing() is None
