# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell etcd's files in a data directory or WAL directory from files that others keep there."""

from __future__ import annotations

import os

from .._core.settings.data_directories import ASIDE
from .._machine.files import list_directory, list_directory_strict
from .fence_record import FILE_NAME as FENCE_RECORD_FILE
from .restore_note import RESTORE_NOTE_FILE

# Debian's package keeps its data in the subdirectory "default".
_DATA_NAMES = frozenset({"member", "proxy", "wal", "default"})
_DATA_SUFFIXES = (".wal", ".tmp", ".broken")


def list_content(directory: str) -> list[str]:
    """Return the names in a directory, without ``lost+found``, data that was moved aside, and staged data.

    :raises OSError: the directory exists, but cannot be read.
    """
    return [name for name in list_directory_strict(directory) if not _is_outside_content(name)]


def list_other_files(directory: str) -> list[str]:
    """Return the names in a directory that belong neither to etcd nor to the collection.

    A subdirectory with a WAL or a member counts as etcd's. So do hidden files, such as the shell profile of a service
    user whose home is the data directory.
    """
    names = [name for name in list_directory(directory) if not _is_outside_content(name)]
    return [name for name in names if not _is_auxiliary(directory, name) and not _is_data(directory, name)]


def list_files_beside_member(directory: str) -> list[str]:
    """Return the names of the other files in a data directory, and of etcd's data besides ``member``.

    :raises OSError: the directory exists, but cannot be read.
    """
    return [name for name in list_content(directory) if name != "member" and not _is_auxiliary(directory, name)]


def list_files_that_stay(path: str) -> list[str]:
    """Return the names of the other files that stay in a directory when the member's data is moved aside or deleted.

    No file stays in ``member/snap`` or in a WAL directory, which etcd empties when it creates a new WAL.
    """
    is_wal_directory = any(name.endswith(".wal") for name in list_directory(path))
    is_snap_directory = os.path.realpath(path).endswith("/member/snap")
    return [] if is_wal_directory or is_snap_directory else list_other_files(path)


def find_occupying_files(*directories: str) -> list[str]:
    """Return the paths of the other files in each directory that shows no sign of a member's data."""
    return [
        os.path.join(directory, name)
        for directory in filter(None, directories)
        if not any(name == "member" or name.startswith(ASIDE) for name in list_directory(directory))
        for name in list_other_files(directory)
    ]


def _is_outside_content(name: str) -> bool:
    return name == "lost+found" or ASIDE in name


def _is_auxiliary(directory: str, name: str) -> bool:
    """Return whether an entry is one of the collection's notes, or a hidden file."""
    is_hidden_file = name.startswith(".") and not os.path.isdir(os.path.join(directory, name))
    return is_hidden_file or name in (RESTORE_NOTE_FILE, FENCE_RECORD_FILE)


def _is_data(directory: str, name: str) -> bool:
    path = os.path.join(directory, name)
    if name in _DATA_NAMES:
        return True
    if not os.path.isdir(path):
        return name.endswith(_DATA_SUFFIXES)
    content = list_directory(path)
    return name.endswith(".tmp") or any(each == "member" or each.endswith(".wal") for each in content)
