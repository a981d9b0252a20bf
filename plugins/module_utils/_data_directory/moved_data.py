# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and identify the data that was moved aside, and delete it as a plan says.

The service user can write these directories, and often their parents. Each directory is therefore examined and emptied
through one descriptor, and no symbolic link at or below its path is followed.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import struct
import typing as t

from .._core.errors import DataError, Refused
from .._core.moved_data import MovedData
from .._core.settings.data_directories import ASIDE, SNAP_DIRECTORY, DataDirectories
from .._machine.files import list_directory_strict, remove_path, reporting_os_errors
from .._machine.mounts import is_below, missing_mounts, read_mounts
from .._machine.pinned_paths import descriptor_path, pinned_directory
from .datadir import is_database_locked, read_database_members
from .other_files import list_content, list_files_that_stay
from .restore_note import read_restore_note
from .wal import read_member_and_cluster_id

# The names from ``move_aside``, ``staging_path`` and ``ObservedData.aside_command``.
_OWN_NAME = re.compile(r"\.aside(-(\d{8}T\d{6}Z(-\d+)?|restored|member))?\Z")
# A move to another file system moves ``member/snap`` aside by itself.
_MOVED_SNAP_DIRECTORY = re.compile(rf"/{SNAP_DIRECTORY}/?{re.escape(ASIDE)}[^/]*\Z")
_SIBLING_SUFFIX = ASIDE.rstrip("-")
_DATABASE = "db"


def observe_moved_data(
    places: t.Iterable[DataDirectories], previous: t.Iterable[DataDirectories] = ()
) -> tuple[MovedData, ...]:
    """Return the moved data next to and inside a member's directories, including moved data inside moved data.

    :param previous: the directories that the member may have used before a move.
    """
    in_use = {path for each in places for path in each.configured}
    found: dict[str, MovedData] = {}
    waiting: list[str] = []
    searched = {path for path in in_use if not _goes_with_another(path, in_use)}
    searched |= {path for each in previous for path in each.all}
    for path in sorted(searched):
        parent = os.path.dirname(path)
        try:
            siblings = (os.path.join(parent, name) for name in _list_safely(parent))
            waiting += [sibling for sibling in siblings if sibling.startswith(path + _SIBLING_SUFFIX)]
            waiting += [os.path.join(path, name) for name in _list_safely(path) if ASIDE in name]
        except OSError as error:
            found[path] = MovedData(f"{path}{_SIBLING_SUFFIX}*", obstacle=f"cannot be listed: {error.strerror}")
    for path in waiting:
        if path in found or any(is_below(used, path) for used in in_use):
            continue
        try:
            with _open_moved(path) as directory:
                nested = [name for name in list_directory_strict(directory) if ASIDE in name]
                waiting += [os.path.join(path, name) for name in nested]
                if list_content(directory):
                    found[path] = _examine(path, directory)
        except NotADirectoryError:
            found[path] = MovedData(path, obstacle="is a symbolic link" if os.path.islink(path) else "is a file")
        except OSError as error:
            found[path] = MovedData(path, obstacle=f"cannot be read: {error.strerror}")
    return tuple(found[path] for path in sorted(found))


def find_unfinished_moves(recorded: t.Iterable[DataDirectories], live: t.Iterable[DataDirectories]) -> list[MovedData]:
    """Return the recorded directories that may still have data, although the member's ``live`` data is elsewhere.

    This data is never deleted, because it was not moved aside, and another server may rely on it.
    """
    live_paths = {os.path.realpath(path) for each in live for path in each.directories}
    paths = sorted({path for each in recorded for path in each.directories if os.path.realpath(path) not in live_paths})
    found = [MovedData(mount_point, obstacle="is not mounted") for mount_point in missing_mounts(paths) or ()]
    for path in paths:
        with contextlib.suppress(OSError), pinned_directory(path) as directory:  # observe_moved_data reports errors
            if list_content(directory):
                found.append(MovedData(path, obstacle="has data of an unfinished move, or of another server"))
    return found


def _goes_with_another(path: str, in_use: t.Iterable[str]) -> bool:
    """Return whether a directory and its siblings are a part of another directory, and are examined with it."""
    return any(os.path.dirname(path) in (other, DataDirectories.of(other).member) for other in in_use)


def _list_safely(directory: str) -> list[str]:
    """List a directory that may be missing, without following a link to the files of another user."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError), pinned_directory(directory) as pinned:
        return list_directory_strict(pinned)
    return []


@contextlib.contextmanager
def _open_moved(path: str) -> t.Iterator[str]:
    """Yield a pinned path to a directory.

    :raises NotADirectoryError: ``path`` is a file or a symbolic link.
    """
    parent_path, name = os.path.split(path)
    with pinned_directory(parent_path) as parent:
        descriptor = os.open(os.path.join(parent, name), os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        yield descriptor_path(descriptor)
    finally:
        os.close(descriptor)


def _walk(directory: str) -> t.Iterator[tuple[str, list[str], int]]:
    """Yield the path, the file names and a descriptor of each directory that is deleted with a pinned directory."""

    def fail(error: OSError) -> None:
        raise error

    top, own_names = f"{directory}/.", _list_own_names(directory)  # fwalk would not follow the pinned path itself
    for parent, subdirectories, files, descriptor in os.fwalk(top, onerror=fail):
        if parent == top:
            subdirectories[:] = [name for name in subdirectories if name in own_names]
        yield parent, [name for name in files if parent != top or name in own_names], descriptor


def _list_own_names(directory: str) -> list[str]:
    """List etcd's entries in a moved directory, which may be the directory ``member`` or ``member/snap`` itself."""
    if _MOVED_SNAP_DIRECTORY.search(os.readlink(directory)):
        return list_content(directory)
    other_files = set(list_files_that_stay(directory)) - {os.path.basename(SNAP_DIRECTORY)}
    return [name for name in list_content(directory) if name not in other_files]


def _examine(path: str, directory: str) -> MovedData:
    """Describe the moved data at ``path``, which is pinned as ``directory``."""
    if not _OWN_NAME.search(path):
        return MovedData(path, obstacle="was renamed or copied")
    real_path = os.readlink(directory)
    if any(is_below(mount.path, real_path) for mount in read_mounts()):
        return MovedData(path, obstacle="has a mounted file system")
    wal_ids: set[tuple[str, str]] = set()
    databases = []
    for parent, files, _descriptor in _walk(directory):
        if any(name.endswith(".wal") for name in files):
            with contextlib.suppress(DataError, IndexError):  # the database may still identify the data
                wal_ids.add(read_member_and_cluster_id(parent))
        if _DATABASE in files:
            databases.append(os.path.join(parent, _DATABASE))
    if len(wal_ids) > 1 or len(databases) > 1:
        return MovedData(path, obstacle="has the data of several members")
    data_dir = databases[0].rpartition(f"/{SNAP_DIRECTORY}/")[0] if databases else ""
    if data_dir and is_database_locked(data_dir):
        return MovedData(path, obstacle="is in use")
    note = read_restore_note(data_dir or directory)
    moved = MovedData(path, *next(iter(wal_ids), ("", "")))
    moved = dataclasses.replace(moved, former_ids=note.former_ids, branches=note.branches, restored=note.time)
    if databases and not wal_ids:
        with contextlib.suppress(DataError, IndexError, ValueError, struct.error):
            return dataclasses.replace(moved, listed_member_ids=tuple(sorted(read_database_members(databases[0]))))
    return moved


def delete_moved_data(planned: t.Iterable[MovedData], *, check_mode: bool) -> list[str]:
    """Delete moved directories in this order, and return the actions. Other files and nested moved data stay.

    :raises Refused: a directory is not what the plan has seen.
    :raises DataError: a directory cannot be deleted.
    """
    actions = []
    for moved in (moved for moved in planned if os.path.lexists(moved.path)):
        with reporting_os_errors(moved.path, "deleted", DataError), _open_moved(moved.path) as directory:
            if moved.obstacle or _examine(moved.path, directory) != moved:
                raise Refused(f"{moved.path} has changed since the plan was made.", remedy="Run again.")
            if not check_mode:
                _delete_content(directory)
        if not check_mode:
            _remove_if_empty(moved.path)
        actions.append(f"delete {moved.path}")
    return actions


def _delete_content(directory: str) -> None:
    # The database goes first, because only the WAL may tell a repeated run whose data is left.
    for _parent, files, descriptor in _walk(directory):
        if _DATABASE in files:
            os.unlink(_DATABASE, dir_fd=descriptor)
    for name in _list_own_names(directory):
        remove_path(os.path.join(directory, name))  # shutil.rmtree follows no link, even in a race


def _remove_if_empty(path: str) -> None:
    """Remove an empty directory, and then the moved directories that have only contained that directory."""
    with contextlib.suppress(OSError):
        while _OWN_NAME.search(path):
            path, name = os.path.split(path)
            with pinned_directory(path) as parent:
                os.rmdir(os.path.join(parent, name))
