# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Open and examine the database in a snapshot, or in a copy of a member's database file."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ..._data_directory.bolt import READ_ERRORS, Database
from ..._data_directory.revisions import has_consecutive_revisions, revisions
from .files import DamagedBackup, verify


@contextlib.contextmanager
def open_database(path: str) -> t.Iterator[Database]:
    """Open the database in a snapshot after verifying its checksum.

    :raises SnapshotError: the snapshot is damaged, or cannot be read.
    """
    verify(path)
    with contextlib.closing(Database(path)) as database:
        yield database


def measure_database(path: str) -> int:
    """Return the bytes that count for etcd's quota, which exclude the preallocated end of a database file."""
    with contextlib.suppress(*READ_ERRORS), contextlib.closing(Database(path)) as database:
        return min(database.size, os.path.getsize(path))
    return os.path.getsize(path)  # the restore reports the damage


def verify_structure(path: str, shown_name: str) -> int:
    """Read all pages and keys of a database that has no checksum, and return the database's size in bytes.

    A changed byte within a key or a value cannot be detected.

    :param shown_name: what the error calls the file.
    :raises DamagedBackup: the file is incomplete, or a page or a key is not valid.
    """
    problem = "not all of its pages are valid"
    with contextlib.suppress(*READ_ERRORS), contextlib.closing(Database(path)) as database:
        size = os.path.getsize(path)
        if size < database.size:
            problem = f"it ends after {size:,} of {database.size:,} bytes"
        elif database.count_free_bytes() >= 0 and all(each.revision > 0 for each in revisions(database)):
            if has_consecutive_revisions(database):
                return database.size
            problem = "it lacks writes or mixes two states, as a copy of a running member can"
    raise DamagedBackup(f"{shown_name} is damaged: {problem}.", remedy="Use another backup.")


def mixes_states(path: str) -> bool:
    """Return whether a readable database has pages of different states.

    bbolt reuses free pages, so a file that was copied while etcd wrote to it can have only valid pages, and still lack
    keys. Not every such file can be recognized.
    """
    with contextlib.suppress(*READ_ERRORS), contextlib.closing(Database(path)) as database:
        return not has_consecutive_revisions(database)
    return False


def is_of_other_program(path: str) -> bool:
    """Return whether a bbolt database is certainly not etcd's. Other programs, such as containerd, use bbolt too."""
    with contextlib.suppress(*READ_ERRORS), contextlib.closing(Database(path)) as database:
        has_members = any(database.entries(b"members"))
        return not has_members and all(entry.key != b"consistent_index" for entry in database.entries(b"meta"))
    return False
