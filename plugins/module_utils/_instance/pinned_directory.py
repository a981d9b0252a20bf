# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let root work in a directory whose path another user can change, such as an application's configuration directory.

The directory is opened one component at a time, and is then reached through its descriptor in ``/proc``. Replacing a
component afterwards has no effect.
"""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import typing as t

from .._errors import Refused
from .owner import Owner

_MAX_SYMLINKS = 40  # the limit of Linux


@contextlib.contextmanager
def pinned_directory(path: str, *, create: bool = False) -> t.Iterator[str]:
    """Yield a path that keeps leading to the same directory, for this process and its children.

    A symbolic link of another user is followed only to a directory of that user.

    :param create: whether to create missing directories, with mode 0755.
    :raises Refused: a link of another user leads to a directory that this user does not own.
    :raises OSError: the directory does not exist, or cannot be opened.
    """
    with contextlib.ExitStack() as descriptors:

        def open_entry(name: str, flags: int, parent: int | None) -> int:
            descriptor = os.open(name, os.O_PATH | flags, dir_fd=parent)
            descriptors.callback(os.close, descriptor)
            return descriptor

        root = open_entry("/", os.O_DIRECTORY, None)
        directory, remaining, links = root, os.path.abspath(path).split("/"), 0
        while remaining:
            name = remaining.pop(0) or "."
            if create and not os.access(name, os.F_OK, dir_fd=directory, follow_symlinks=False):
                _make_public(name, directory)
            entry = open_entry(name, os.O_NOFOLLOW, directory)
            status = os.fstat(entry)
            if stat.S_ISDIR(status.st_mode):
                directory = entry
            elif not stat.S_ISLNK(status.st_mode):
                raise OSError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), path)
            elif status.st_uid in (0, os.geteuid()):
                links += 1
                if links > _MAX_SYMLINKS:
                    raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
                target = os.readlink("", dir_fd=entry)
                directory = root if os.path.isabs(target) else directory
                remaining[:0] = target.split("/")
            else:
                directory = open_entry(name, os.O_DIRECTORY, directory)
                if os.fstat(directory).st_uid != status.st_uid:
                    raise Refused(
                        f"{name} in {path} is a symbolic link of the user {Owner.of(status).user} to a directory of "
                        "another user.",
                        remedy="Remove the link, or use the path of the directory itself.",
                    )
        yield descriptor_path(directory)


def descriptor_path(descriptor: int) -> str:
    """Return the path by which this process and its children reach an open file or directory."""
    # /proc may belong to another PID namespace, in which this process has another ID than os.getpid() returns.
    return f"{os.path.realpath('/proc/self')}/fd/{descriptor}"


def _make_public(name: str, parent: int) -> None:
    # A chmod after the mkdir could reach another directory that was moved to this name in between.
    umask = os.umask(0o022)
    try:
        with contextlib.suppress(FileExistsError):
            os.mkdir(name, 0o755, dir_fd=parent)
    finally:
        os.umask(umask)
