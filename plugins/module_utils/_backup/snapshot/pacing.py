# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Flush and delete a backup's large files in small steps, so that a member on the same disk keeps writing.

The member's fsync waits for all pending writes of the disk. An I/O priority does not prevent that, because the disk's
own cache and the file system's journal have no priorities.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import signal
import subprocess
import typing as t

from ..._machine.files import open_nofollow, remove_file
from ..._machine.mounts import find_mount, read_mounts
from ..._machine.owner_files import open_entry

STEP_BYTES = 8 << 20
_BLOCK_BYTES = 512  # the unit of st_blocks
# A network file system does not use the member's disk, and some FUSE file systems upload the whole file for each step.
_LOCAL_FILE_SYSTEMS = ("btrfs", "ext3", "ext4", "overlay", "xfs")


class WritePacer:
    """Flushes the files that a child process writes below a directory, whenever they have grown by ``STEP_BYTES``.

    etcdctl and etcdutl flush a database only once, when it is complete.
    """

    def __init__(self, directory: str) -> None:
        """Prepare to watch ``directory``. Another user may control its content, but not the path to it."""
        self._directory = directory
        self._is_local = _is_on_local_disk(directory)
        self._flushed_bytes = 0

    def flush(self, process: subprocess.Popen[str]) -> None:
        """Flush the files if a step is due, and pause ``process`` meanwhile, because it writes faster than the disk.

        :raises OSError: the flush has failed. Old kernels report that only once, so the process may not notice it.
        """
        if not self._is_local:
            return
        with contextlib.ExitStack() as stack:
            descriptors = [stack.enter_context(file).fileno() for file in _open_files_below(self._directory)]
            total_bytes = sum(os.fstat(descriptor).st_size for descriptor in descriptors)
            if total_bytes - self._flushed_bytes < STEP_BYTES:
                return
            process.send_signal(signal.SIGSTOP)
            stack.callback(process.send_signal, signal.SIGCONT)
            for descriptor in descriptors:
                os.fdatasync(descriptor)
            self._flushed_bytes = total_bytes


def remove_in_steps(path: str) -> None:
    """Remove a file if it exists, and free its blocks in steps, unless another link or process still uses the file.

    The name disappears first, so an interruption leaves no shortened file.
    """
    with contextlib.ExitStack() as stack:
        file = None
        with contextlib.suppress(OSError):
            if os.lstat(path).st_blocks * _BLOCK_BYTES > STEP_BYTES and _is_on_local_disk(path):
                file = stack.enter_context(open(path, "r+b", opener=open_nofollow))
        remove_file(path)
        with contextlib.suppress(OSError):  # closing the file frees the remaining blocks
            if file is not None and _is_last_reference(file.fileno()):
                for size in reversed(range(0, os.fstat(file.fileno()).st_size, STEP_BYTES)):
                    os.ftruncate(file.fileno(), size)
                    os.fdatasync(file.fileno())


def _is_last_reference(descriptor: int) -> bool:
    """Return whether a file has no name, and is open only through ``descriptor``. An upload may still be reading it."""
    if os.fstat(descriptor).st_nlink:
        return False
    try:
        # The kernel grants a write lease only if no other descriptor has the file open. A broken lease sends SIGIO,
        # which would end this process, whereas SIGURG is ignored.
        fcntl.fcntl(descriptor, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(descriptor, fcntl.F_SETLEASE, fcntl.F_WRLCK)
    except OSError:
        return False
    fcntl.fcntl(descriptor, fcntl.F_SETLEASE, fcntl.F_UNLCK)
    return True


def _open_files_below(directory: str) -> t.Iterator[t.BinaryIO]:
    """Open the regular files at any depth of a directory, without following links. Skip the files that disappear."""
    for _folder, _folders, names, folder_descriptor in os.fwalk(directory):
        for name in names:
            with contextlib.suppress(OSError):
                yield open_entry(folder_descriptor, name)


def _is_on_local_disk(path: str) -> bool:
    """Return whether a path is known to be on one of ``_LOCAL_FILE_SYSTEMS``."""
    with contextlib.suppress(OSError):
        mount = find_mount(os.path.realpath(path), read_mounts())
        return mount is not None and mount.file_system in _LOCAL_FILE_SYSTEMS
    return False
