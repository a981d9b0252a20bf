# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record next to the snapshot before a version change that the change is over, which begins the snapshot's retention.

Only the controller knows whether a further step or another attempt follows, so a host never decides this by itself.
"""

from __future__ import annotations

import contextlib
import json
import typing as t

from ..._core.model import decode, encode
from ..._core.unrequested_snapshots import BEFORE, Completion, Origin
from ..._machine.files import read_text, remove_file, write_atomically
from .files import COMPLETION_SUFFIX, Snapshot


def read_completions(snapshots: t.Iterable[Snapshot]) -> dict[str, Completion]:
    """Return the valid records of these snapshots, by the path of the snapshot."""
    completions = {}
    for snapshot in snapshots:
        if Origin.parse(snapshot.path).kind == BEFORE:
            with contextlib.suppress(KeyError, ValueError, TypeError):
                record = json.loads(read_text(snapshot.path + COMPLETION_SUFFIX))
                completions[snapshot.path] = decode(Completion, record)
    return completions


def list_timestamps(snapshots: t.Iterable[Snapshot], completions: t.Mapping[str, Completion]) -> list[float]:
    """Return the times from which retention measures an age, also across jumps of the host's clock."""
    return [*(snapshot.time for snapshot in snapshots), *(completion.time for completion in completions.values())]


def write_completion(snapshot: Snapshot, completion: Completion) -> None:
    """Record that the version change of a snapshot is over."""
    write_atomically(snapshot.path + COMPLETION_SUFFIX, json.dumps(encode(completion)), 0o600)


def remove_completion(snapshot: Snapshot) -> None:
    """Remove the record of a snapshot, if there is a record."""
    remove_file(snapshot.path + COMPLETION_SUFFIX)
