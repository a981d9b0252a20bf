# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the snapshot from which keys are restored into a running cluster."""

from __future__ import annotations

import contextlib
import os
import tempfile
import typing as t

from ..point_in_time import write_snapshot_from_archive
from ..snapshot.binaries import Binaries
from ..snapshot.directory import lock_backup_directory
from ..snapshot.files import PARTIAL
from ..snapshot.verification import Cluster
from .staging import is_staged_snapshot


@contextlib.contextmanager
def existing_snapshot(path: str, *, discard: bool, check_mode: bool) -> t.Iterator[str]:
    """Yield ``path``, and with ``discard`` remove the file afterwards.

    In check mode and after an error, only a temporary snapshot of the module ``restore`` is removed.
    """
    is_restored = False
    try:
        yield path
        is_restored = not check_mode
    finally:
        is_used_up = is_restored or is_staged_snapshot(path)
        if discard and is_used_up and not os.path.isdir(path):
            os.unlink(path)


@contextlib.contextmanager
def temporary_snapshot(programs: Binaries, backups: str, cluster: str, moment: float) -> t.Iterator[str]:
    """Yield a snapshot of a point in time, built from the WAL archive in ``backups``, which stays locked meanwhile.

    :param moment: the point in time, in seconds since the epoch.
    :raises SnapshotError: the point in time cannot be restored.
    """
    with lock_backup_directory(backups), tempfile.TemporaryDirectory(prefix=PARTIAL, dir=backups) as temporary:
        file = os.path.join(temporary, "moment.db")
        write_snapshot_from_archive(programs, backups, cluster, file, moment, ids=Cluster.known_ids(programs))
        yield file
