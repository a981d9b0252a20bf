# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import paths
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
)


@pytest.fixture
def member(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[RunningMember]:
    """Yield a member in a directory that, unlike ``tmp_path``, other users may enter, and that a reboot would keep."""
    with contextlib.ExitStack() as stack:
        stack.callback(os.umask, os.umask(0o022))
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/tmp"))).resolve()
        root.chmod(0o755)
        monkeypatch.setattr(paths, "_VOLATILE_DIRECTORIES", (str(root / "run"),))
        monkeypatch.setattr(paths, "missing_mounts", lambda places: tuple(p for p in places if "/unmounted/" in p))
        which = shutil.which
        monkeypatch.setattr(
            shutil, "which", lambda name, **options: name if name in ("docker", "podman") else which(name, **options)
        )
        yield RunningMember(root, stack)
