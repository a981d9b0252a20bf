# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root has private locks")

_HOLD = """
import fcntl, os, sys
descriptor = os.open(sys.argv[1], os.O_RDONLY)
os.setuid(int(sys.argv[2]))
fcntl.flock(descriptor, fcntl.LOCK_EX)
print("locked", flush=True)
sys.stdin.read()
"""


@contextlib.contextmanager
def locked_by(uid: int, directory: Path) -> t.Iterator[None]:
    command = [sys.executable, "-c", _HOLD, str(directory), str(uid)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout is not None
        assert holder.stdout.readline() == b"locked\n"
        yield


def test_another_user_cannot_block_a_run_and_runs_still_exclude_each_other(tmp_path: Path) -> None:
    first, second = Files(str(tmp_path)), Files(str(tmp_path))
    with locked_by(65534, tmp_path), first.locked(0), pytest.raises(Refused, match="Another run"), second.locked(0):
        pass
