# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the members that a cluster had before it was restored, because fencing and the status query those members.

A restore writes ``DATA/fencing.json`` for each restored member. Later runs copy the record to members that join, and
drop the members that the user names in ``etcd_remove_members``. Releases up to 1.4.0 ignore the keys that they do not
know, and their restores write the members only into the restore note.
"""

from __future__ import annotations

import contextlib
import json
import os
import re

from .._core.branches import CLUSTER_ID
from .._core.model import FenceRecord, decode, encode
from .._machine.files import write_atomically
from .._machine.owner_files import read_file
from .._machine.pinned_paths import pinned_directory
from .restore_note import read_restore_note

FILE_NAME = "fencing.json"
_MAX_FILE_BYTES = 1 << 20
_ADDRESS = re.compile(r"(?:[\w.-]+|\[[0-9a-fA-F:.]+\]):\d{1,5}", re.ASCII)
PEER_URL = re.compile(rf"https?://{_ADDRESS.pattern}/?", re.ASCII)


def read_record(data_dir: str) -> FenceRecord:
    """Read a member's fence record from ``fencing.json``, or else from the restore note, or return an empty record."""
    note = read_restore_note(data_dir)
    return _read_file(data_dir) or _without_invalid_values(FenceRecord(dict(note.members), note.former_ids))


def read_record_without_fencing(data_dir: str) -> FenceRecord | None:
    """Read the record of a member that has no fencing, or return ``None`` if no member is recorded.

    The restore note does not count, because it still lists the members that were removed normally after the restore.
    """
    record = _read_file(data_dir)
    return record if record is not None and record.members else None


def _read_file(data_dir: str) -> FenceRecord | None:
    with contextlib.suppress(OSError, ValueError, TypeError, AttributeError, RecursionError):
        content = read_file(os.path.join(data_dir, FILE_NAME), _MAX_FILE_BYTES)
        return _without_invalid_values(decode(FenceRecord, json.loads(content)))
    return None


def _without_invalid_values(record: FenceRecord) -> FenceRecord:
    """Drop invalid peer URLs, addresses and cluster IDs, because the service user can write the files."""
    return FenceRecord(
        {name: url for name, url in sorted(record.members.items()) if PEER_URL.fullmatch(url)},
        tuple(sorted(set(filter(CLUSTER_ID.fullmatch, record.former_ids)))),
        {address: tuple(filter(_ADDRESS.fullmatch, machines)) for address, machines in record.resolved.items()},
        record.unfenced,
        record.replaced,
    )


def write_record(data_dir: str, record: FenceRecord) -> None:
    """Write a member's fence record to ``fencing.json`` atomically.

    :raises OSError: the file cannot be written.
    """
    with pinned_directory(data_dir) as directory:
        write_atomically(os.path.join(directory, FILE_NAME), json.dumps(encode(record)), 0o644)
