# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell runs why the host tool keeps the start of a member waiting, in the file ``/run/SERVICE-fence.waiting``.

systemd kills the tool when it cancels the start, which leaves the file behind. The file therefore names the start that
it belongs to, by systemd's invocation ID.
"""

from __future__ import annotations

import os

from ..._core.text import escape_unprintable
from ..._machine.files import read_text, remove_file, write_atomically


def write_wait_reason(service: str, invocation_id: str, reason: str, root: str = "/") -> None:
    """Record why a start of the service waits, or remove the record if ``reason`` is empty.

    :raises OSError: the file cannot be changed.
    """
    if reason:
        write_atomically(note_path(service, root), f"{invocation_id}\n{escape_unprintable(reason)}", 0o644)
    else:
        remove_file(note_path(service, root))


def read_wait_reason(service: str, invocation_id: str, root: str = "/") -> str:
    """Return why this start of the service waits, or an empty string if fencing does not delay it."""
    written_by, _newline, reason = read_text(note_path(service, root)).partition("\n")
    return reason if written_by == invocation_id else ""


def note_path(service: str, root: str = "/") -> str:
    """Return the path of the file. ``root`` is for tests."""
    return os.path.join(root, "run", f"{service}-fence.waiting")
