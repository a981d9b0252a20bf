# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop a restore that lacks disk space, before it has changed anything."""

from __future__ import annotations

import math
import shutil
from pathlib import Path

from .._core.errors import Refused

_REMEDY = (
    "Enlarge that file system, or move files to another disk until the run has ended. If the backups are on that file "
    "system, move the snapshots that this run does not use, each with its .json file. Then repeat the command."
)


def require_restore_room(directory: str, step_bytes: int, total_bytes: int, step: str) -> None:
    """Verify that the file system of an existing directory has room for the next step of a restore.

    The error is no ``SnapshotError``, because callers answer that error by falling back to an older backup.

    :param total_bytes: the free space with which all steps succeed, so that the user has to make room only once.
    :raises Refused: less than ``step_bytes`` are free.
    """
    if shutil.disk_usage(directory).free >= step_bytes:
        return
    path = Path(directory).resolve()
    mount_point = next(each for each in (path, *path.parents) if each.is_mount() or each == each.parent)
    needed_mib = math.ceil(max(step_bytes, total_bytes) / (1 << 20))
    raise Refused(
        f"The file system {mount_point} has too little space for {step}. It must have {needed_mib} MiB free when the "
        "run starts. The member's data is unchanged.",
        remedy=_REMEDY,
    )
