# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Locate a member's data that has moved: its place before an adoption, and data that a person has moved."""

from __future__ import annotations

import fcntl
import json
import os
import typing as t

from .._core.errors import DataError
from .._core.settings.data_directories import DataDirectories
from .._data_directory.datadir import is_database_locked
from .._data_directory.wal import segments
from .._machine.files import read_text, reporting_os_errors, write_atomically
from .._machine.mounts import missing_mounts
from .._machine.pinned_paths import open_pinned
from .files import ADOPTED, PREVIOUS, Files

MOUNTS_UNREADABLE = "the configuration of the host's mounts cannot be read"
_ORIGIN_FILE = "places.json"


# --- The original location of an adopted server's data ---


def record_original_directories(files: Files, places: DataDirectories) -> None:
    """Record the directories in which the original supervisor of an adopted server expects the data.

    Call this before the data moves. Do nothing if a location is already recorded, or if the server was not adopted.
    """
    path = _origin_file(files)
    if os.path.isdir(os.path.dirname(path)) and not os.path.exists(path):
        with reporting_os_errors(path, "written", DataError):
            write_atomically(path, json.dumps(places), 0o600)


def original_directories(files: Files) -> DataDirectories | None:
    """Return the recorded original directories of an adopted server, or ``None`` if its data has never moved."""
    text = read_text(_origin_file(files))
    return DataDirectories(*json.loads(text)) if text else None


def original_directories_during_adoption(files: Files) -> DataDirectories | None:
    """Return the recorded original directories while an adoption is unfinished, and ``None`` at any other time."""
    return original_directories(files) if is_being_adopted(files) else None


def _origin_file(files: Files) -> str:
    """Return the path of ``places.json``: in ``previous/`` during an adoption, and otherwise in ``adopted/``."""
    return os.path.join(files.path(PREVIOUS if is_being_adopted(files) else ADOPTED), _ORIGIN_FILE)


def is_being_adopted(files: Files) -> bool:
    """Return whether an adoption is unfinished: ``previous/`` holds the configuration of an unmanaged server."""
    previous = files.previous()
    return previous is not None and previous.unmanaged


# --- Data that was moved manually ---


class ManualMove(t.NamedTuple):
    """The directories in which a member's data was found after a manual move.

    ``doubt`` is the reason why newer data may exist elsewhere, or an empty string if the data is safe to use.
    """

    places: DataDirectories
    doubt: str = ""


def find_manual_move(present: DataDirectories, desired: DataDirectories, *, running: bool) -> ManualMove | None:
    """Detect that a person has moved a member's database or WAL from the ``present`` to the ``desired`` directories.

    ``present`` are the directories in ``etcd.env``. Return ``None`` if nothing has moved, or if the data cannot be
    found or read.

    A ``running`` server that does not have the found files open may still be writing to the originals, which were
    deleted after they were copied. The result then has a ``doubt``.
    """
    try:
        data = present.data if _has_database(present.data) or not _has_database(desired.data) else desired.data
        logs = (present.log, desired.log, DataDirectories.of(data).log)
        found = DataDirectories(data, next(filter(segments, logs), present.log))
        if found == present or not (segments(found.log) and _has_database(data)):
            return None
    except OSError:  # only root may read the directories
        return None
    if {is_database_locked(data), _is_wal_open(found.log)} != {running}:
        why = "the server still writes to files that were deleted" if running else "another process is using that data"
        return ManualMove(found, why)
    left = [before for before, after in zip(present.directories, found.directories) if before != after]
    missing = missing_mounts(left)
    if missing is None:
        return ManualMove(found, MOUNTS_UNREADABLE)
    return ManualMove(found, f"{missing[0]} should be mounted, and is not" if missing else "")


def _has_database(data: str) -> bool:
    """Return whether a data directory contains the file ``member/snap/db``."""
    return os.path.isfile(DataDirectories.of(data).database)


def _is_wal_open(log: str) -> bool:
    """Return whether a server is writing to this WAL directory, judging by etcd's lock on the last WAL file.

    :raises IndexError: the directory has no WAL file.
    """
    with open(segments(log)[-1], "rb", opener=open_pinned) as last:
        try:
            fcntl.lockf(last, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            return True
    return False
