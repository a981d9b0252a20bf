# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the end of a file with etcd's log."""

from __future__ import annotations

import os

from .._core.formats.server_log import select_lines_since
from .._machine.owner_files import open_file

_MIN_TAIL_BYTES = 256 * 1024
# Far more than etcd's average, because callers conclude from a short result that they have all lines.
_BYTES_PER_LINE = 1024


def read_log_file(path: str, *, since: float, lines: int) -> tuple[str, ...]:
    """Return the last ``lines`` lines after the Unix time ``since``, or nothing if the file is unreadable.

    The service user can replace the file, so that user's symbolic link to a file of another user is not followed.
    """
    try:
        with open_file(path) as stream:
            status = os.fstat(stream.fileno())
            if status.st_mtime < since:
                return ()
            tail_bytes = max(_MIN_TAIL_BYTES, lines * _BYTES_PER_LINE)
            stream.seek(max(0, status.st_size - tail_bytes))
            text = stream.read(tail_bytes).decode(errors="replace")
    except OSError:
        return ()
    return tuple(select_lines_since(text.splitlines(), since))[-lines:]
