# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import os
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._machine.files import reporting_os_errors
from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import file_lock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def write(number: int = 0) -> None:
    """Write a file, which the system refuses with an error."""
    with reporting_os_errors("/etc/etcd/etcd.env", "written"):
        if number:
            raise OSError(number, os.strerror(number))


def test_remedies_for_errors_of_the_file_system(tmp_path: Path) -> None:
    tried(lambda: write(errno.EPERM), write, mentions=["become: true"])
    tried(lambda: write(errno.EROFS), write)
    tried(lambda: write(errno.ENOSPC), write)
    tried(lambda: write(errno.EDQUOT), write)
    tried(lambda: write(errno.EIO), write)
    lock = tmp_path / "lock"
    lock.symlink_to(tmp_path / "elsewhere")

    def take() -> None:
        with reporting_os_errors(str(lock), "locked"), file_lock(str(lock)):
            assert lock.is_file()

    def replace() -> None:
        lock.unlink()
        lock.touch()
        take()

    tried(take, replace)
