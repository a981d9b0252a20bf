# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names that show whether the run that made a temporary file has ended."""

from __future__ import annotations

import glob
import os
import socket
import typing as t

# The end of the names of what a process on this machine makes for itself; its ID follows.
MARK = f".quorum.etcd-{socket.gethostname()}-"


def mark_of(process: int) -> str:
    """The end of the name of what is not needed once this process has ended."""
    return f"{MARK}{process}"


def abandoned(paths: t.Iterable[str]) -> t.Iterator[str]:
    """The paths whose names end with the ID of a process that has ended."""
    for path in paths:
        try:
            os.kill(int(path.rpartition(MARK)[2]), 0)
        except ProcessLookupError:
            yield path
        except (OSError, ValueError, OverflowError):
            continue


def abandoned_at(pattern: str) -> t.Iterator[str]:
    """The abandoned paths on this machine. ``pattern`` is a glob for what stands before the mark."""
    return abandoned(glob.glob(f"{pattern}{glob.escape(MARK)}*"))
