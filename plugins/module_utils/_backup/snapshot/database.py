# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Open the database in a snapshot."""

from __future__ import annotations

import contextlib
import typing as t

from ..._data_directory.bolt import Database
from .files import verify


@contextlib.contextmanager
def open_database(path: str) -> t.Iterator[Database]:
    """Open the database in a snapshot after verifying its checksum.

    :raises SnapshotError: the snapshot is damaged, or cannot be read.
    """
    verify(path)
    with contextlib.closing(Database(path)) as database:
        yield database
