# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read, write and remove local files. Writes are atomic and survive a crash of the machine."""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import stat
import tempfile
import typing as t

from .._core.errors import DataError, QuorumError, Refused

_PERMISSION_REMEDY = (
    "Add --become, or set ansible_become: true in the inventory. If Ansible already runs as root, check whether the "
    "file or directory is immutable (lsattr)."
)
_REMEDIES = {
    errno.EACCES: _PERMISSION_REMEDY,
    errno.EPERM: _PERMISSION_REMEDY,
    errno.EROFS: "Mount the file system writable.",
    errno.ELOOP: "Replace the symbolic link with the file itself.",
    errno.ENOSPC: "Free space on the file system.",
    errno.EDQUOT: "Raise the quota, or free space on the file system.",
}


def require_regular(descriptor: int, path: str) -> None:
    """Raise ``OSError`` unless an open file is a regular file."""
    mode = os.fstat(descriptor).st_mode
    if stat.S_ISDIR(mode):
        raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), path)
    if not stat.S_ISREG(mode):
        raise OSError(errno.EINVAL, "Not a regular file", path)


def _open_regular(path: str, flags: int) -> int:
    """Open a regular file and return its descriptor.

    :raises OSError: the file cannot be opened or is not regular. A named pipe or device could block forever.
    """
    descriptor = os.open(path, flags | os.O_NONBLOCK | os.O_NOCTTY)
    try:
        require_regular(descriptor, path)
    except OSError:
        os.close(descriptor)
        raise
    return descriptor


def read_text(path: str) -> str:
    """Return the content of a regular file, or an empty string if the file is missing or unreadable.

    Invalid UTF-8 is replaced with U+FFFD.
    """
    try:
        with open(path, encoding="utf-8", errors="replace", opener=_open_regular) as stream:
            return stream.read()
    except OSError:
        return ""


def read_bytes(path: str) -> bytes:
    """Return the content of a regular file.

    :raises OSError: the file cannot be read, or is not a regular file.
    """
    with open(path, "rb", opener=_open_regular) as stream:
        return stream.read()


def list_directory(directory: str) -> list[str]:
    """Return the sorted names in a directory, or an empty list if the directory cannot be read for any reason."""
    try:
        return sorted(os.listdir(directory))
    except OSError:
        return []


def list_directory_strict(directory: str) -> list[str]:
    """Return the sorted names in a directory, or an empty list if the path is missing or is not a directory.

    :raises OSError: the directory exists but cannot be read.
    """
    try:
        return sorted(os.listdir(directory))
    except (FileNotFoundError, NotADirectoryError):
        return []


def nearest_existing_directory(path: str) -> str:
    """Return ``path`` if it is a directory, or else its nearest ancestor that is a directory.

    The result is an empty string for a relative path whose first component is not a directory.
    """
    while not os.path.isdir(path) and path != os.path.dirname(path):
        path = os.path.dirname(path)
    return path


def modification_time(path: str, *, follow: bool = True) -> float:
    """Return the modification time (mtime) of a file in seconds since the epoch, or 0 if it cannot be read."""
    try:
        return os.stat(path, follow_symlinks=follow).st_mtime
    except OSError:
        return 0.0


def inode_change_time(path: str) -> float:
    """Return the inode change time (ctime) of a file in seconds since the epoch, or 0 if it cannot be read.

    Unlike the modification time, the ctime cannot be set to an arbitrary value.
    """
    try:
        return os.stat(path).st_ctime
    except OSError:
        return 0.0


def write_atomically(
    path: str, content: str | bytes, mode: int, *, errors: str = "strict", owner: tuple[int, int] | None = None
) -> None:
    """Create or replace a file atomically, and sync it so that the change survives a crash of the machine.

    ``path`` must include an existing directory. The new file has exactly ``mode`` and its owner before it appears. A
    symbolic link at ``path`` is replaced.

    :param errors: the error handler for encoding a string as UTF-8, such as ``surrogateescape``.
    :param owner: the UID and GID of the file, if it must not belong to this process's user.
    :raises OSError: the write failed. The previous file is unchanged, unless only the sync of the directory failed.
    """
    directory, name = os.path.split(path)
    descriptor, temporary = tempfile.mkstemp(prefix=f".{name}.", dir=directory)
    with replacing(path, temporary, open(descriptor, "wb")) as stream:
        stream.write(content if isinstance(content, bytes) else content.encode(errors=errors))
        if owner is not None:
            os.fchown(descriptor, *owner)
        os.fchmod(descriptor, mode)


@contextlib.contextmanager
def replacing(path: str, temporary: str, stream: t.BinaryIO, *, dir_fd: int | None = None) -> t.Iterator[t.BinaryIO]:
    """Yield ``stream``, the open file ``temporary``, and then sync it, close it and rename it to ``path``.

    The file is never opened again by name, because another user may be able to change the directory. After an error,
    the file is removed.

    :param dir_fd: the open directory that contains both names.
    """
    try:
        with stream:
            yield stream
            stream.flush()
            _sync_descriptor(stream.fileno())
        if dir_fd is None:
            os.replace(temporary, path)
            sync(os.path.dirname(path))
        else:
            os.replace(temporary, path, src_dir_fd=dir_fd, dst_dir_fd=dir_fd)
            _sync_descriptor(dir_fd)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(temporary, dir_fd=dir_fd)
        raise


def open_nofollow(path: str, flags: int) -> int:
    """Open a file without following a symbolic link and without blocking, as an ``opener`` for ``open``.

    Use this opener in directories of other users, who could otherwise redirect root with a link or block it with a
    named pipe. A new file has the mode 0600.
    """
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK, 0o600)


def remove_file(path: str) -> None:
    """Remove a file if it exists."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)


def remove_path(path: str) -> None:
    """Remove a file, a symbolic link, or a directory with its content. A missing path is not an error.

    :raises OSError: the path cannot be removed.
    """
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    else:
        remove_file(path)


def move_atomically(path: str, target: str) -> None:
    """Rename a complete file to ``target``, and sync the file and the target's directory to survive a crash.

    ``target`` must include a directory. A bare file name raises ``FileNotFoundError`` after the rename.
    """
    sync(path)
    os.replace(path, target)
    sync(os.path.dirname(target))


def replace_or_overwrite(path: str, text: str, mode: int, *, errors: str = "strict") -> None:
    """Replace a file like ``write_atomically``, or overwrite it in place if the file is a mount point.

    Container engines bind-mount single files, which cannot be replaced by a rename. Such a file keeps its mode.

    :raises OSError: the file could not be written.
    """
    try:
        write_atomically(path, text, mode, errors=errors)
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        overwrite_in_place(path, text.encode(errors=errors))


def overwrite_in_place(path: str, data: bytes) -> None:
    """Overwrite an existing file in place, without emptying it first. The file is not synced to disk.

    The data is padded with newlines to the old size, and the file is then truncated. A killed run therefore leaves at
    most some trailing blank lines.
    """
    with open(path, "r+b") as stream:
        stream.write(data.ljust(os.fstat(stream.fileno()).st_size, b"\n"))
        stream.flush()
        os.ftruncate(stream.fileno(), len(data))


def sync(path: str) -> None:
    """Flush a file or directory to disk. For a directory, this makes renames and removals survive a crash."""
    descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY)
    try:
        _sync_descriptor(descriptor)
    finally:
        os.close(descriptor)


def _sync_descriptor(descriptor: int) -> None:
    """Flush an open file or directory to disk."""
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno != errno.EINVAL:  # some file systems cannot sync a directory
            raise


@contextlib.contextmanager
def reporting_os_errors(path: str, done: str, kind: type[QuorumError] = Refused) -> t.Iterator[None]:
    """Convert an ``OSError`` or ``UnicodeError`` in a ``with`` block to an error of type ``kind`` with a remedy.

    :param done: the past participle for the message "``path`` cannot be ...", such as ``written``.
    """
    try:
        yield
    except (OSError, UnicodeError) as error:
        raise kind(
            f"{path} cannot be {done}: {getattr(error, 'strerror', None) or error}.",
            remedy=_REMEDIES.get(
                getattr(error, "errno", None) or 0,
                f"Check the path and its permissions with `namei -l {path}`, and run again.",
            ),
        ) from None


def require_free_space(
    directory: str, needed: int, purpose: str, kind: type[QuorumError] = Refused, remedy: str = "Free space there."
) -> int:
    """Verify that the file system of an existing directory has ``needed`` bytes free, and return the free bytes.

    :param purpose: what needs the space, for the error message.
    :raises QuorumError: there is too little free space. The error has the type ``kind``.
    """
    free = shutil.disk_usage(directory).free
    if free < needed:
        text = f"{directory} has {free >> 20} MiB free, and {purpose} needs {needed >> 20} MiB."
        raise kind(text, remedy=remedy)
    return free


def no_space_error(path: str, target: str) -> DataError:
    """Build the error for a file ``path`` that does not fit at ``target``, in Ansible's temporary directory."""
    return DataError(
        f"{path} cannot be copied to {os.path.dirname(target.rstrip('/'))}: No space left on device.",
        remedy="Free space there, or set ansible_remote_tmp to a directory on a larger disk.",
    )
