# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the note that a backup has found members with different data, until a later backup refutes it.

The note has its own file, because a snapshot that other members contradict is not kept.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from ..._core.comparison import Comparison
from ..._core.model import decode, encode
from ..._machine.files import read_text, remove_file, write_atomically
from .files import safe_file_name


def read_difference(directory: str, cluster_id: str) -> Comparison | None:
    """Read a cluster's note from the backup directory, or return ``None`` if the note is missing or not valid."""
    with contextlib.suppress(KeyError, TypeError, ValueError):
        return decode(Comparison, json.loads(read_text(_note_path(directory, cluster_id))))
    return None


def record_comparison(directory: str, cluster_id: str, comparison: Comparison, member_ids: t.Container[str]) -> None:
    """Write or remove the note after a comparison. The caller holds the lock of the backup directory."""
    if len(comparison.groups) > 1:
        write_atomically(_note_path(directory, cluster_id), json.dumps(encode(comparison)), 0o600)
        return
    earlier = read_difference(directory, cluster_id)
    if earlier is not None and earlier.is_refuted_by(comparison, member_ids):
        remove_file(_note_path(directory, cluster_id))


def _note_path(directory: str, cluster_id: str) -> str:
    return os.path.join(directory, f".{safe_file_name(cluster_id)}.difference")
