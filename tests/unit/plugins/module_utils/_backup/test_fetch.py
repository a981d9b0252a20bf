# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups are copied to a directory from which Ansible fetches them."""

from __future__ import annotations

import os
import stat
import tempfile
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.fetch import copy_for_fetch
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk


def test_a_copy_leaves_as_much_space_as_it_takes(tmp_path: Path, disk: FakeDisk) -> None:
    (tmp_path / "etcd.db").write_bytes(bytes(100))
    copies = tempfile.mkdtemp(dir=tmp_path)
    disk.free = 199
    with pytest.raises(DataError, match="ansible_remote_tmp"):
        copy_for_fetch([str(tmp_path / "etcd.db")], copies)
    disk.free = 200
    assert copy_for_fetch([str(tmp_path / "etcd.db")], copies) == ["etcd.db"]
    assert Path(copies, "etcd.db").read_bytes() == bytes(100)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change the owner of files")
def test_only_the_connecting_user_can_read_a_copy(tmp_path: Path) -> None:
    (tmp_path / "etcd.db").touch()
    copies = tempfile.mkdtemp(dir=tmp_path)
    os.chown(copies, 4711, 4711)
    copy_for_fetch([str(tmp_path / "etcd.db")], copies)
    status = Path(copies, "etcd.db").stat()
    assert (status.st_uid, stat.S_IMODE(status.st_mode)) == (4711, 0o600)
