# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what is observed on a host with SELinux or fapolicyd, using fake files with the labels of Red Hat's policy."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedPolicy
from ansible_collections.quorum.etcd.plugins.module_utils._machine.policy import observe

LABELS = {"opt/etcd": "usr_t", "opt/etcd/3.6.16/etcd": "user_tmp_t", "srv": "var_t"}


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """Return the root directory of a fake machine on which SELinux is enforcing."""
    for path in ("sys/fs/selinux", "opt/etcd/3.6.16", "srv", "run/systemd/units", "data"):
        (tmp_path / path).mkdir(parents=True)
    (tmp_path / "sys/fs/selinux/enforce").write_text("1")
    (tmp_path / "opt/etcd/3.6.16/etcd").touch()
    return tmp_path


def seen(root: Path, *programs: str, data: str = "var/lib/etcd", log: str = "") -> ObservedPolicy | None:
    def getxattr(path: str, name: str) -> bytes:
        assert name == "security.selinux"
        if path == str(root):
            raise OSError(errno.ENODATA, "No data available")
        return f"system_u:object_r:{LABELS[str(Path(path).relative_to(root))]}:s0\0".encode()

    paths = [str(root / program) for program in programs]
    log = log or f"{data}/member/wal"
    with mock.patch.object(os, "getxattr", getxattr):
        return observe(paths, str(root / data), str(root / log), root=str(root))


def test_a_program_has_its_label_and_a_new_one_that_of_the_directory(root: Path) -> None:
    found = seen(root, "opt/etcd/3.6.16/etcd", "opt/etcd/etcd", "srv/etcd/3.6.16/etcd", "mnt/etcd")
    assert found is not None
    assert {str(Path(path).relative_to(root)): label for path, label in found.labels.items()} == LABELS


def test_a_machine_without_a_policy_shows_nothing(root: Path) -> None:
    """Nor does one that only reports what it would deny have labels that matter."""
    (root / "sys/fs/selinux/enforce").write_text("0")
    assert seen(root, "srv/etcd") == ObservedPolicy({})
    (root / "sys/fs/selinux/enforce").unlink()
    assert seen(root, "srv/etcd") is None
    (root / "run/systemd/units/invocation:fapolicyd.service").symlink_to("0123")
    assert seen(root, "srv/etcd") == ObservedPolicy({}, (), trusts=True)


@pytest.mark.parametrize(
    ("data", "log", "others"),
    [
        ("var/lib/etcd", "data/etcd-wal", ("etcd", "etcd.aside-20260101T000000Z", "postgresql")),
        ("data/etcd", "data/etcd-wal/", ("postgresql",)),
        ("data/etcd", "data/postgresql", ("etcd-wal", "etcd-wal.tmp")),
        ("data/etcd", "data/etcd/member/wal", ()),
        ("data/etcd", "data/new/wal", ()),
        ("data", "data/wal", ()),
    ],
)
def test_other_files_beside_the_log_are_listed(root: Path, data: str, log: str, others: tuple[str, ...]) -> None:
    """An engine gives the whole directory a label for the container, also if SELinux only reports."""
    for name in ("etcd", "etcd.aside-20260101T000000Z", "etcd-wal", "etcd-wal.tmp", "lost+found", "postgresql"):
        (root / "data" / name).mkdir()
    found = seen(root, data=data, log=log)
    assert found is not None
    assert found.beside_log == others


def test_the_directories_of_the_system_are_never_a_logs_own(root: Path) -> None:
    found = observe([], "/var/lib/etcd", "/srv/wal", root=str(root))
    assert found is not None
    assert found.beside_log == ("/srv",)
