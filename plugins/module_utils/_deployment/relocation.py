# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the data of a stopped member to other directories, or only its log.

The directories that ``etcd.env`` names always have all of the data. First the new ones get it: links to the same files,
or copies on another file system. Then ``etcd.env`` changes, and once the server is healthy, the former ones are let go.
Until then, a file in ``previous/`` lists the moves. So a run may be killed anywhere, and another one continues.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import shutil
import stat
import typing as t

from .._core.errors import DataError
from .._core.model import DataMove, decode, encode, size_text
from .._data_directory.datadir import is_held, move_aside
from .._data_directory.fence_record import FILE_NAME as FENCE_RECORD
from .._data_directory.restore_note import RESTORED
from .._data_directory.wal import identity, last_entry, segments
from .._machine.files import (
    changing,
    existing_directory,
    names_in,
    read_text,
    remove_file,
    require_regular,
    sync,
    unlinked,
    write_whole,
)
from .._machine.mounts import is_below, missing_mounts, mounts
from .._machine.pinned_paths import UnsafeLinkError, descriptor_path, open_pinned, pinned_directory, read_pinned
from .._machine.service_user import Owner, make_directory, refuse_foreign_link
from .files import ADOPTED, PREVIOUS, Files

_MOVES = "moves.json"
_ORIGIN = "places.json"
_TEMPORARY = ".tmp"  # etcd ignores such files, and makes new ones
_NOTES = {RESTORED: 0o600, FENCE_RECORD: 0o644}  # the files of the collection in a data directory, with their modes
_SNAPSHOTS = os.path.join("member", "snap")
_RESERVE = 128 << 20  # bytes; etcd allocates two files of its log in advance
_BLOCK = 1 << 20
_UNREADABLE = "the configuration of the host's mounts cannot be read"
REMEDY = "Correct that, or set etcd_data_dir and wal-dir in etcd_settings to the present directories."


class Places(t.NamedTuple):
    """The directories of a member's data and of its log."""

    data: str
    log: str

    @classmethod
    def of(cls, data: str, log: str | None = None) -> Places:
        return cls(os.path.normpath(data), os.path.normpath(log or os.path.join(data, "member", "wal")))

    @property
    def directories(self) -> tuple[str, str]:
        """Those with files."""
        return os.path.join(self.data, _SNAPSHOTS), self.log

    @property
    def all(self) -> tuple[str, ...]:
        return self.data, os.path.join(self.data, "member"), *self.directories


# --- Where the data was before an adoption ---


def note_origin(files: Files, places: Places) -> None:
    """Note where what has run an adopted server expects the data, when that moves for the first time."""
    path = _note(files)
    if os.path.isdir(os.path.dirname(path)) and not os.path.exists(path):
        with changing(path, "written", DataError):
            write_whole(path, json.dumps(places), 0o600)


def origin(files: Files) -> Places | None:
    """Where what has run an adopted server expects the data; ``None`` if that has never moved."""
    text = read_text(_note(files))
    return Places(*json.loads(text)) if text else None


def interrupted_origin(files: Files) -> Places | None:
    """The same of a server whose adoption is not over."""
    return origin(files) if is_being_adopted(files) else None


def _note(files: Files) -> str:
    """In ``adopted/``, or in ``previous/`` until the server is adopted."""
    return os.path.join(files.path(PREVIOUS if is_being_adopted(files) else ADOPTED), _ORIGIN)


def is_being_adopted(files: Files) -> bool:
    """Whether an adoption has begun and not succeeded."""
    previous = files.previous()
    return previous is not None and previous.unmanaged


# --- What was moved by hand ---


class Found(t.NamedTuple):
    """Data in the desired directories. ``doubt`` is why there may be newer data elsewhere; empty if there is none."""

    places: Places
    doubt: str = ""


def moved_by_hand(present: Places, desired: Places, *, running: bool) -> Found | None:
    """Where a member's data is now, if the ``present`` directories, those in ``etcd.env``, lack it or its log.

    A person may have moved it to the desired ones. ``running``: the member's server runs. Then only files that it has
    open are certain to be its own: it may still write to others, which were deleted after they were copied.
    """
    try:
        data = present.data if _has_database(present.data) or not _has_database(desired.data) else desired.data
        logs = (present.log, desired.log, Places.of(data).log)
        found = Places(data, next(filter(segments, logs), present.log))
        if found == present or not (segments(found.log) and _has_database(data)):
            return None
    except OSError:  # only root may read it
        return None
    if {is_held(data), _is_log_open(found.log)} != {running}:
        why = (
            "the server writes to files that were deleted" if running else "a process that is not the member's uses it"
        )
        return Found(found, why)
    left = [before for before, after in zip(present.directories, found.directories) if before != after]
    missing = missing_mounts(left)
    if missing is None:
        return Found(found, _UNREADABLE)
    return Found(found, f"{missing[0]} should be mounted, and is not" if missing else "")


def _has_database(data: str) -> bool:
    return os.path.isfile(os.path.join(data, _SNAPSHOTS, "db"))


def _is_log_open(log: str) -> bool:
    """Whether a server writes to this log. etcd locks the last file."""
    with open(segments(log)[-1], "rb", opener=open_pinned) as last:
        try:
            fcntl.lockf(last, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            return True
    return False


# --- What moves, and what is in the way ---


def planned(before: Places, after: Places, previous: str) -> tuple[DataMove, ...]:
    """What moves, how much of it is copied, and why it cannot."""
    found: list[DataMove] = []
    needed: dict[str, int] = {}
    begun = _begun(previous)
    for source, target in zip(before.directories, after.directories):
        if os.path.realpath(source) == os.path.realpath(target):
            continue
        there = existing_directory(target)
        mount = _mount_of(there)
        copied = _mount_of(existing_directory(source)) != mount
        is_ours = {source, target} in [{move.path, move.target} for move in begun]
        size = _size(source) if copied else 0
        problem = _obstacle(source, target) or ("" if is_ours else _others(target, before, after))
        if copied and not problem:
            # What a killed run has copied is there already.
            needed[mount] = needed.get(mount, _RESERVE) + size - (_size(target) if is_ours else 0)
            free = shutil.disk_usage(there).free
            if free < needed[mount]:
                problem = f"{there} has {size_text(free)} free, and {size_text(needed[mount])} are needed"
        found.append(DataMove(source, target, size, copied, problem))
    return tuple(found)


def _obstacle(source: str, target: str) -> str:
    missing = missing_mounts([target])
    unmounted = [point for point in missing or () if is_below(target, point)]
    if is_below(os.path.realpath(target), os.path.realpath(source)):
        return f"{target} is inside {source}"
    if missing is None:
        return _UNREADABLE
    return f"no file system is mounted at {unmounted[0]}" if unmounted else ""


def _others(target: str, before: Places, after: Places) -> str:
    """What is in the way of the member's data. A new data directory has nothing else, as etcd's user gets all of it."""
    names = [os.path.join(target, name) for name in _content(target)]
    if target != after.log:
        others = [name for name in _content(after.data) if not any(note in name for note in _NOTES)]
        others = [name for name in others if name != "member"]
        names += [os.path.join(after.data, name) for name in others]
    return (_copied_by_hand(before, after) or f"{names[0]} is already there") if names else ""


def _copied_by_hand(before: Places, after: Places) -> str:
    """What to do with the member's own data in both places; empty if there is other data."""
    place, present = (after.log, before.log) if before.data == after.data else (after.data, before.data)
    with contextlib.suppress(DataError, OSError, IndexError):
        if identity(before.log) == identity(after.log):
            if last_entry(after.log) <= last_entry(before.log):
                return f"{place} already has a copy of it, which may go, since the run makes its own"
            return (
                f"{place} has newer data of this member. To go on with that, stop the server and move {present} aside"
            )
    return ""


def _content(directory: str) -> list[str]:
    return [name for name in names_in(directory) if name != "lost+found" and ".aside-" not in name]


def _files(directory: str) -> dict[str, os.stat_result]:
    """What etcd has in a directory, without files that are incomplete or that it makes anew."""
    found = {name: os.lstat(os.path.join(directory, name)) for name in _content(directory) if _TEMPORARY not in name}
    return {name: status for name, status in found.items() if stat.S_ISREG(status.st_mode)}


def _size(directory: str) -> int:
    return sum(status.st_size for status in _files(directory).values())


def _mount_of(path: str) -> str:
    """Where its file system is mounted. No file can be linked from one mount to another."""
    real = os.path.realpath(path)
    points = [mount.path for mount in mounts(read_text("/proc/self/mountinfo"))]
    return max((point for point in points if is_below(real, point)), key=len, default="/")


def _begun(previous: str) -> list[DataMove]:
    return [decode(DataMove, move) for move in json.loads(read_text(os.path.join(previous, _MOVES)) or "[]")]


# --- Give the new directories the data ---


def carry(
    before: Places, after: Places, previous: str, owner: Owner, *, now: float, keep: t.Callable[[], None]
) -> None:
    """Let the new directories have the data, too. ``keep`` is called again and again.

    :raises DataError: there is other data or too little space, or it cannot be linked or copied.
    """
    found = planned(before, after, previous)
    for move in found:
        if move.problem:
            raise DataError(f"The data in {move.path} cannot move to {move.target}: {move.problem}.", remedy=REMEDY)
    pairs = [{move.path, move.target} for move in found]
    if any({move.path, move.target} not in pairs for move in _begun(previous)):
        let_go(before, previous, now)  # a killed run was on its way to other directories
    if not _begun(previous):
        with changing(os.path.join(previous, _MOVES), "written", DataError):
            write_whole(os.path.join(previous, _MOVES), json.dumps([encode(move) for move in found]), 0o644)
    for source, target in zip(before.all, after.all):
        make_directory(target, owner, owns_parent=os.path.dirname(target) == os.path.dirname(after.log))
        if source != target:
            with changing(target, "prepared", DataError):
                _copy_attributes(source, target)
    for move in found:
        with changing(move.path, f"moved to {move.target}", DataError):
            _mirror(move.path, move.target, keep)
    for name, mode in _NOTES.items():
        source, target = (os.path.join(places.data, name) for places in (before, after))
        if before.data != after.data and os.path.exists(source):
            with changing(target, "written", DataError), pinned_directory(after.data) as directory:
                write_whole(os.path.join(directory, name), read_pinned(source), mode)


def _copy_attributes(source_path: str, target_path: str) -> None:
    """Copy the mode, times and SELinux context of a directory."""
    with pinned_directory(source_path) as source, pinned_directory(target_path) as target:
        shutil.copystat(source, target)


def how_far(previous: str) -> str:
    """How much of the data has been copied to another file system; empty if none is."""
    copies, size = [move for move in _begun(previous) if move.copied], 0
    with contextlib.suppress(OSError):  # a whole file gets another name
        for move in copies:
            size += sum(os.path.getsize(os.path.join(move.target, name)) for name in _content(move.target))
    return f"{size_text(size)} of {size_text(sum(move.size for move in copies))}" if copies else ""


@contextlib.contextmanager
def locked(data_dir: str) -> t.Iterator[None]:
    """Keep etcd from the data: it waits for this lock when it starts.

    :raises DataError: a process has the data open.
    """
    path = os.path.join(data_dir, _SNAPSHOTS, "db")
    with changing(path, "locked", DataError), open(path, "rb", opener=open_pinned) as database:
        try:
            fcntl.flock(database, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise DataError(f"A process still uses {path}.", remedy="Stop it, and run again.") from None
        yield


def _mirror(source: str, target: str, keep: t.Callable[[], None]) -> None:
    """Let a directory have the same files, each a link, or a copy that was read again."""
    with pinned_directory(source) as pinned_source, pinned_directory(target) as pinned_target:
        _mirror_pinned(pinned_source, pinned_target, keep)
    sync(os.path.dirname(target))


def _mirror_pinned(source: str, target: str, keep: t.Callable[[], None]) -> None:
    wanted, present = _files(source), _files(target)
    for name in _content(target):
        if name not in wanted:
            os.unlink(os.path.join(target, name))
    for name, status in wanted.items():
        if name in present and _is_same(status, present[name]):
            continue
        partial = os.path.join(target, name + _TEMPORARY)
        try:
            os.link(os.path.join(source, name), partial, follow_symlinks=False)
        except OSError:  # another file system, or one without links
            _copy(os.path.join(source, name), partial, keep)
        os.replace(partial, os.path.join(target, name))
    sync(target)


def _is_same(first: os.stat_result, second: os.stat_result) -> bool:
    """Whether both are the same file, or one is a copy of the other and neither has changed since."""
    return os.path.samestat(first, second) or (
        (first.st_uid, first.st_size, first.st_mtime_ns) == (second.st_uid, second.st_size, second.st_mtime_ns)
    )


def _copy(source: str, target: str, keep: t.Callable[[], None]) -> None:
    """Copy a file to the disk, and compare what the disk has then."""
    with open(source, "rb", opener=unlinked) as reader, open(target, "x+b", opener=unlinked) as writer:
        require_regular(reader.fileno(), source)
        for block in iter(lambda: reader.read(_BLOCK), b""):
            writer.write(block)
            keep()
        writer.flush()
        os.fsync(writer.fileno())
        os.posix_fadvise(writer.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        reader.seek(0)
        writer.seek(0)
        for block in iter(lambda: reader.read(_BLOCK), b""):
            if writer.read(len(block)) != block:
                copy, original = os.path.realpath(target), os.path.realpath(source)
                raise DataError(f"{copy} differs from {original} after it was written.", remedy="Check the disk.")
            keep()
        kept = os.fstat(reader.fileno())
        os.fchown(writer.fileno(), kept.st_uid, kept.st_gid)
        shutil.copystat(descriptor_path(reader.fileno()), descriptor_path(writer.fileno()))


# --- Let the former ones go ---


def let_go(present: Places, previous: str, now: float) -> list[str]:
    """Leave the other directories of a move that is over, or was given up. Returns what was done.

    Links to the same files and unfinished copies are removed. Data that was copied from there is moved aside.
    """
    done = []
    begun = _begun(previous)
    for move in reversed(begun):  # the log may have been in the data
        has_moved = move.target in present.directories
        left = move.path if has_moved else move.target
        with changing(left, "cleaned up", DataError):
            if _is_behind_unsafe_link(left):
                done.append(f"leave {left} as it is, as another user has linked it elsewhere")
            elif has_moved and move.copied:
                aside = move_aside(left, now=now)
                done += [f"move the former data in {left} aside to {aside}"] if aside else []
            elif has_moved or move.path in present.directories:
                _remove(left)
    if begun:
        with changing(os.path.join(previous, _MOVES), "removed", DataError):
            os.unlink(os.path.join(previous, _MOVES))
    return done


def _is_behind_unsafe_link(directory: str) -> bool:
    """Return whether the directory is a link that root does not own, or an unsafe link is on the way to it."""
    try:
        refuse_foreign_link(directory)
        with pinned_directory(directory):
            return False
    except (DataError, OSError) as error:
        return isinstance(error, (DataError, UnsafeLinkError))


def _remove(directory: str) -> None:
    """Remove etcd's files, and its directories if they are empty then."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError), pinned_directory(directory) as pinned:
        for name in _content(pinned):
            remove_file(os.path.join(pinned, name))
    doomed = [directory]
    if directory.endswith(os.sep + _SNAPSHOTS):
        data = directory[: -len(_SNAPSHOTS) - 1]
        doomed += [os.path.dirname(directory), data]
        with contextlib.suppress(FileNotFoundError), pinned_directory(data) as pinned:
            for name in _NOTES:
                remove_file(os.path.join(pinned, name))
    for path in doomed:
        with contextlib.suppress(OSError), pinned_directory(os.path.dirname(path)) as parent:
            os.rmdir(os.path.join(parent, os.path.basename(path)))
