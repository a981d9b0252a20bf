# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the data directory of a stopped member, or only its WAL, to a new location.

The directories that ``etcd.env`` names always contain all of the data:

1. The new directories are filled with hard links to the same files, or with copies on another file system.
2. ``etcd.env`` is changed.
3. When the server is healthy, the previous directories are cleaned up.

Until the last step, a file in ``previous/`` lists the moves. So a run can be killed at any point, and the next run
continues the move.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import stat
import typing as t

from .._core.errors import DataError
from .._core.model import DataMove, decode, encode, format_size
from .._core.settings.data_directories import SNAP_DIRECTORY, DataDirectories
from .._data_directory.datadir import move_aside
from .._data_directory.fence_record import FILE_NAME as FENCE_RECORD
from .._data_directory.other_files import list_content, list_files_beside_member
from .._data_directory.restore_note import RESTORE_NOTE_FILE
from .._data_directory.wal import last_entry, read_member_and_cluster_id
from .._machine.files import (
    nearest_existing_directory,
    open_nofollow,
    read_text,
    remove_file,
    reporting_os_errors,
    require_regular,
    sync,
    write_atomically,
)
from .._machine.locks import try_lock
from .._machine.mounts import is_below, missing_mounts, read_mounts
from .._machine.pinned_paths import UnsafeLinkError, descriptor_path, open_pinned, pinned_directory, read_pinned
from .._machine.service_user import Owner, ensure_private_directory, refuse_non_root_link
from .data_locations import MOUNTS_UNREADABLE

_MOVES_FILE = "moves.json"
_TEMPORARY_SUFFIX = ".tmp"  # etcd ignores files with this suffix, and recreates them
# The files that the collection keeps in a data directory, with their modes.
_OWN_FILE_MODES = {RESTORE_NOTE_FILE: 0o600, FENCE_RECORD: 0o644}
_RESERVE_BYTES = 128 << 20  # etcd preallocates two WAL files
_BLOCK_BYTES = 1 << 20
REMEDY = "Fix this problem, or set etcd_data_dir and wal-dir in etcd_settings to the current directories."


# --- Planning a move ---


def plan_moves(before: DataDirectories, after: DataDirectories, previous: str) -> tuple[DataMove, ...]:
    """Return the moves of ``member/snap`` and the WAL that lead from ``before`` to ``after``. Nothing is changed.

    ``previous`` is the instance's ``previous/`` directory, which lists the moves that an interrupted run has begun.
    Files at the target of such a move, in either direction, are no problem and reduce the space that is needed.
    """
    found: list[DataMove] = []
    needed: dict[str, int] = {}
    begun = _recorded_moves(previous)
    for source, target in zip(before.directories, after.directories):
        if os.path.realpath(source) == os.path.realpath(target):
            continue
        there = nearest_existing_directory(target)
        mount = _mount_point(there)
        copied = _mount_point(nearest_existing_directory(source)) != mount
        is_ours = {source, target} in [{move.path, move.target} for move in begun]
        size = _total_size(source) if copied else 0
        problem = _describe_unusable_target(source, target) or (
            "" if is_ours else _describe_blocking_files(target, before, after)
        )
        if copied and not problem:
            # Data that a killed run has already copied needs no more space.
            needed[mount] = needed.get(mount, _RESERVE_BYTES) + size - (_total_size(target) if is_ours else 0)
            free = shutil.disk_usage(there).free
            if free < needed[mount]:
                problem = f"{there} has {format_size(free)} free, and {format_size(needed[mount])} are needed"
        found.append(DataMove(source, target, size, copied, problem))
    return tuple(found)


def _describe_unusable_target(source: str, target: str) -> str:
    """Return why ``target`` is unusable, or an empty string."""
    missing = missing_mounts([target])
    unmounted = [point for point in missing or () if is_below(target, point)]
    if is_below(os.path.realpath(target), os.path.realpath(source)):
        return f"{target} is inside {source}"
    if missing is None:
        return MOUNTS_UNREADABLE
    return f"no file system is mounted at {unmounted[0]}" if unmounted else ""


def _describe_blocking_files(target: str, before: DataDirectories, after: DataDirectories) -> str:
    """Describe existing files that block the move to ``target``, or return an empty string if there are no such files.

    Other files in the new data directory block the move too, because all of its content is given to etcd's user.
    """
    names = [os.path.join(target, name) for name in list_content(target)]
    if target != after.log:
        names += [os.path.join(after.data, name) for name in list_files_beside_member(after.data)]
    return (_describe_manual_copy(before, after) or f"{names[0]} is already there") if names else ""


def _describe_manual_copy(before: DataDirectories, after: DataDirectories) -> str:
    """Return advice for the user if both locations contain data of the same member.

    Return an empty string if the data belongs to another member, or cannot be read.
    """
    place, present = (after.log, before.log) if before.data == after.data else (after.data, before.data)
    with contextlib.suppress(DataError, OSError, IndexError):
        if read_member_and_cluster_id(before.log) == read_member_and_cluster_id(after.log):
            if last_entry(after.log) <= last_entry(before.log):
                return (
                    f"{place} already has a copy of the data. You can remove that copy, because the run makes its own"
                )
            return f"{place} has newer data of this member. To use that data, stop the server and move {present} aside"
    return ""


def _regular_files(directory: str) -> dict[str, os.stat_result]:
    """Return the status of each regular file in a directory by name, without ``.tmp`` and ``.aside-`` in the name."""
    found = {
        name: os.lstat(os.path.join(directory, name))
        for name in list_content(directory)
        if _TEMPORARY_SUFFIX not in name
    }
    return {name: status for name, status in found.items() if stat.S_ISREG(status.st_mode)}


def _total_size(directory: str) -> int:
    """Return the bytes in a directory's own regular files, except those named with ``.tmp`` or ``.aside-``."""
    return sum(status.st_size for status in _regular_files(directory).values())


def _mount_point(path: str) -> str:
    """Return the mount point that contains ``path``. Hard links cannot cross mount points."""
    real = os.path.realpath(path)
    points = [mount.path for mount in read_mounts()]
    return max((point for point in points if is_below(real, point)), key=len, default="/")


def _recorded_moves(previous: str) -> list[DataMove]:
    """Return the moves that are recorded as begun in the directory ``previous``."""
    return [decode(DataMove, move) for move in json.loads(read_text(os.path.join(previous, _MOVES_FILE)) or "[]")]


# --- Filling the new directories ---


def mirror_data(
    before: DataDirectories,
    after: DataDirectories,
    previous: str,
    owner: Owner,
    *,
    now: float,
    keep: t.Callable[[], None],
) -> None:
    """Link or copy a member's data from ``before`` to ``after``, and leave the original files in place.

    The moves are recorded in the directory ``previous`` first. ``now`` is in seconds since the epoch. ``keep`` is a
    keep-alive callback, which is called for each block during a copy.

    :raises DataError: the target contains other data or has too little space, or a file cannot be linked or copied.
    """
    found = plan_moves(before, after, previous)
    for move in found:
        if move.problem:
            raise DataError(f"The data in {move.path} cannot move to {move.target}: {move.problem}.", remedy=REMEDY)
    pairs = [{move.path, move.target} for move in found]
    if any({move.path, move.target} not in pairs for move in _recorded_moves(previous)):
        clean_up_moves(before, previous, now)  # a killed run had begun a move to different directories
    if not _recorded_moves(previous):
        with reporting_os_errors(os.path.join(previous, _MOVES_FILE), "written", DataError):
            write_atomically(os.path.join(previous, _MOVES_FILE), json.dumps([encode(move) for move in found]), 0o644)
    _give_to_new_user(before, owner)
    for source, target in zip(before.all, after.all):
        ensure_private_directory(target, owner, owns_parent=os.path.dirname(target) == os.path.dirname(after.log))
        if source != target:
            with reporting_os_errors(target, "prepared", DataError):
                _copy_attributes(source, target)
    for move in found:
        with reporting_os_errors(move.path, f"moved to {move.target}", DataError):
            _mirror(move.path, move.target, keep)
    for name, mode in _OWN_FILE_MODES.items():
        source, target = (os.path.join(places.data, name) for places in (before, after))
        if before.data != after.data and os.path.exists(source):
            with reporting_os_errors(target, "written", DataError), pinned_directory(after.data) as directory:
                write_atomically(os.path.join(directory, name), read_pinned(source), mode)


def _give_to_new_user(present: DataDirectories, owner: Owner) -> None:
    """Give data of another user to ``owner`` before a move, because links and copies keep the owner of a file."""
    if owner.unprivileged:
        return
    for directory, files_directory in zip((present.data, present.log), present.directories):
        with reporting_os_errors(files_directory, "read", DataError):
            has_other_user = os.stat(files_directory).st_uid != owner.ids()[0]
        if has_other_user:
            ensure_private_directory(directory, owner, owns_parent=False)


def _copy_attributes(source_path: str, target_path: str) -> None:
    """Copy the mode, times and SELinux context of a directory."""
    with pinned_directory(source_path) as source, pinned_directory(target_path) as target:
        shutil.copystat(source, target)


def describe_progress(previous: str) -> str:
    """Return the progress of the copies to another file system as "SIZE of SIZE", or an empty string without copies.

    ``previous`` is the directory in which the moves are recorded.
    """
    copies, size = [move for move in _recorded_moves(previous) if move.copied], 0
    with contextlib.suppress(OSError):  # a file is renamed when its copy is complete
        for move in copies:
            size += sum(os.path.getsize(os.path.join(move.target, name)) for name in list_content(move.target))
    return f"{format_size(size)} of {format_size(sum(move.size for move in copies))}" if copies else ""


@contextlib.contextmanager
def database_lock(data_dir: str) -> t.Iterator[None]:
    """Hold the lock on the member's database during a ``with`` block. A starting etcd waits for this lock.

    :raises DataError: a process has the database open, the database is missing, or the block raises ``OSError``.
    """
    path = DataDirectories.of(data_dir).database
    with reporting_os_errors(path, "locked", DataError), open(path, "rb", opener=open_pinned) as database:
        if not try_lock(database.fileno()):
            raise DataError(f"A process still uses {path}.", remedy="Stop it, and run again.")
        yield


def _mirror(source: str, target: str, keep: t.Callable[[], None]) -> None:
    """Make ``target`` contain exactly the ``_regular_files`` of ``source``, each as a hard link or a verified copy.

    Both directories must exist. ``keep`` is called for each copied block.
    """
    with pinned_directory(source) as pinned_source, pinned_directory(target) as pinned_target:
        _mirror_pinned(pinned_source, pinned_target, keep)
    sync(os.path.dirname(target))


def _mirror_pinned(source: str, target: str, keep: t.Callable[[], None]) -> None:
    """Make ``target`` contain exactly the ``_regular_files`` of ``source``. No other user can redirect these paths."""
    wanted, present = _regular_files(source), _regular_files(target)
    for name in list_content(target):
        if name not in wanted:
            os.unlink(os.path.join(target, name))
    for name, status in wanted.items():
        if name in present and _is_same(status, present[name]):
            continue
        partial = os.path.join(target, name + _TEMPORARY_SUFFIX)
        try:
            os.link(os.path.join(source, name), partial, follow_symlinks=False)
        except OSError:  # a different file system, or a file system without hard links
            _copy(os.path.join(source, name), partial, keep)
        os.replace(partial, os.path.join(target, name))
    sync(target)


def _is_same(first: os.stat_result, second: os.stat_result) -> bool:
    """Return whether two files are the same inode, or have the same owner, size and modification time."""
    return os.path.samestat(first, second) or (
        (first.st_uid, first.st_size, first.st_mtime_ns) == (second.st_uid, second.st_size, second.st_mtime_ns)
    )


def _copy(source: str, target: str, keep: t.Callable[[], None]) -> None:
    """Copy a file with its owner and attributes, and verify the copy by reading it back from the disk.

    ``target`` must not exist. ``keep`` is a keep-alive callback, which is called for each block.
    """
    with open(source, "rb", opener=open_nofollow) as reader, open(target, "x+b", opener=open_nofollow) as writer:
        require_regular(reader.fileno(), source)
        for block in iter(lambda: reader.read(_BLOCK_BYTES), b""):
            writer.write(block)
            keep()
        writer.flush()
        os.fsync(writer.fileno())
        os.posix_fadvise(writer.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        reader.seek(0)
        writer.seek(0)
        for block in iter(lambda: reader.read(_BLOCK_BYTES), b""):
            if writer.read(len(block)) != block:
                copy, original = os.path.realpath(target), os.path.realpath(source)
                raise DataError(f"{copy} differs from {original} after it was written.", remedy="Check the disk.")
            keep()
        kept = os.fstat(reader.fileno())
        os.fchown(writer.fileno(), kept.st_uid, kept.st_gid)
        shutil.copystat(descriptor_path(reader.fileno()), descriptor_path(writer.fileno()))


# --- Cleaning up ---


def clean_up_moves(present: DataDirectories, previous: str, now: float) -> list[str]:
    """Clean up the unused side of each move that is recorded in ``previous``, and then remove the record.

    ``present`` are the directories in use. A source that was copied to another file system is moved aside instead of
    being removed, under a name with the time ``now`` (seconds since the epoch). Return the actions to report.

    :raises DataError: a directory cannot be cleaned up.
    """
    done = []
    begun = _recorded_moves(previous)
    for move in reversed(begun):  # WAL first, because it may be inside the data directory
        has_moved = move.target in present.directories
        left = move.path if has_moved else move.target
        with reporting_os_errors(left, "cleaned up", DataError):
            if _is_behind_unsafe_link(left):
                done.append(f"leave {left} as it is, as another user has linked it elsewhere")
            elif has_moved and move.copied:
                aside = move_aside(left, now=now)
                done += [f"move the former data in {left} aside to {aside}"] if aside else []
            elif has_moved or move.path in present.directories:
                _remove_unused_directory(left)
    if begun:
        with reporting_os_errors(os.path.join(previous, _MOVES_FILE), "removed", DataError):
            os.unlink(os.path.join(previous, _MOVES_FILE))
    return done


def _is_behind_unsafe_link(directory: str) -> bool:
    """Return whether the directory is a link that root does not own, or an unsafe link is on the way to it."""
    try:
        refuse_non_root_link(directory)
        with pinned_directory(directory):
            return False
    except (DataError, OSError) as error:
        return isinstance(error, (DataError, UnsafeLinkError))


def _remove_unused_directory(directory: str) -> None:
    """Remove the files in a WAL or ``member/snap`` directory, then the member's directories that have become empty."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError), pinned_directory(directory) as pinned:
        for name in list_content(pinned):
            remove_file(os.path.join(pinned, name))
    doomed = [directory]
    if directory.endswith(os.sep + SNAP_DIRECTORY):
        data = directory[: -len(SNAP_DIRECTORY) - 1]
        doomed += [os.path.dirname(directory), data]
        with contextlib.suppress(FileNotFoundError), pinned_directory(data) as pinned:
            for name in _OWN_FILE_MODES:
                remove_file(os.path.join(pinned, name))
    for path in doomed:
        with contextlib.suppress(OSError), pinned_directory(os.path.dirname(path)) as parent:
            os.rmdir(os.path.join(parent, os.path.basename(path)))
