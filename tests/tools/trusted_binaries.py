# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide binaries that root may run, even if another user owns the checkout."""

from __future__ import annotations

import fcntl
import hashlib
import os
import shutil
import stat
from pathlib import Path

COPIES_DIRECTORY = Path("/var/cache/quorum-etcd-tests")


def copy_if_untrusted(directory: Path) -> Path:
    """Return a directory of binaries, or a copy if the collection would refuse to run the originals as root."""
    if os.geteuid() != 0 or not directory.is_dir():
        return directory
    binaries = sorted(directory.iterdir())
    if not any(map(_is_changeable_by_others, (*binaries, directory, *directory.parents, *directory.resolve().parents))):
        return directory

    identities = [(str(path), path.stat().st_size, path.stat().st_mtime_ns) for path in binaries]
    digest = hashlib.sha256(repr(identities).encode()).hexdigest()[:12]
    copy = COPIES_DIRECTORY / f"{directory.name}-{digest}"
    COPIES_DIRECTORY.mkdir(mode=0o755, exist_ok=True)
    with (COPIES_DIRECTORY / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not copy.exists():
            unfinished = COPIES_DIRECTORY / "unfinished"
            shutil.rmtree(unfinished, ignore_errors=True)
            shutil.copytree(directory, unfinished)
            for path in (COPIES_DIRECTORY, unfinished, *unfinished.iterdir()):
                path.chmod(0o755)
            unfinished.rename(copy)
    return copy


def _is_changeable_by_others(path: Path) -> bool:
    status = path.stat()
    is_writable = bool(status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)) and not status.st_mode & stat.S_ISVTX
    return status.st_uid != 0 or is_writable
