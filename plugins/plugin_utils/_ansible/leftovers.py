# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mark temporary files with the ID of their process, so that later runs can find the leftovers of killed runs."""

from __future__ import annotations

import glob
import os
import socket
import typing as t

# The suffix of temporary files that processes on this machine create. The process ID follows it.
MARK = f".quorum.etcd-{socket.gethostname()}-"


def process_mark(process: int) -> str:
    """Return the file name suffix that marks a file as temporary to the process with this ID on this machine."""
    return f"{MARK}{process}"


def filter_abandoned(paths: t.Iterable[str]) -> t.Iterator[str]:
    """Yield the paths that end with ``MARK``, which names this machine, and the ID of a process that no longer runs."""
    for path in paths:
        try:
            os.kill(int(path.rpartition(MARK)[2]), 0)
        except ProcessLookupError:
            yield path
        except (OSError, ValueError, OverflowError):
            continue


def find_abandoned(pattern: str) -> t.Iterator[str]:
    """Yield the local paths that match the glob ``pattern`` followed by the mark of a process that has ended."""
    return filter_abandoned(glob.glob(f"{pattern}{glob.escape(MARK)}*"))
