# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the members that a cluster had before it was restored, because fencing has to query those members.

A restore writes these members into the restore note of each restored member. Later runs copy the record to members that
join, and drop the members that the user names in ``etcd_remove_members``. The result is stored in
``DATA/fencing.json``, which takes precedence over the restore note.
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
PEER_URL = re.compile(r"https?://(?:[\w.-]+|\[[0-9a-fA-F:.]+\]):\d{1,5}/?", re.ASCII)


def read_record(data_dir: str) -> FenceRecord:
    """Read a member's fence record from ``fencing.json``, or else from the restore note.

    The record is empty if neither file is valid. The service user can write both files, so invalid peer URLs and
    cluster IDs are dropped.
    """
    note = read_restore_note(data_dir)
    record = FenceRecord(dict(note.members), note.former_ids)
    with contextlib.suppress(OSError, ValueError, TypeError, AttributeError, RecursionError):
        record = decode(FenceRecord, json.loads(read_file(os.path.join(data_dir, FILE_NAME), _MAX_FILE_BYTES)))
    return FenceRecord(
        {name: url for name, url in sorted(record.members.items()) if PEER_URL.fullmatch(url)},
        tuple(sorted(set(filter(CLUSTER_ID.fullmatch, record.former_ids)))),
    )


def write_record(data_dir: str, record: FenceRecord) -> None:
    """Write a member's fence record to ``fencing.json`` atomically.

    :raises OSError: the file cannot be written.
    """
    with pinned_directory(data_dir) as directory:
        write_atomically(os.path.join(directory, FILE_NAME), json.dumps(encode(record)), 0o644)
