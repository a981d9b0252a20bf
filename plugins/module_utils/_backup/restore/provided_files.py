# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and write the files that ``state=provided`` passes on to ``state=prepared``.

These files are the snapshot and, next to it, its history: the previous cluster IDs and the branches of the new cluster,
and the members of the backup if the snapshot no longer lists them.
"""

from __future__ import annotations

import dataclasses
import json
import os
import typing as t

from ..._core.model import StoredMember, decode, encode
from ..._machine.files import remove_file
from ..._machine.owner_files import read_file
from ..fetch import copy_for_fetch
from .staging import staged_snapshot_path

SNAPSHOT_FILE_NAME = "restore.db"


@dataclasses.dataclass(frozen=True)
class ProvidedHistory:
    """What only the host that provides a snapshot knows about the past of the new cluster.

    :ivar members: the members of the backup by their IDs, or nothing if the snapshot itself lists these members.
    """

    former_ids: t.Tuple[str, ...] = ()  # noqa: UP006 - evaluated by ``decode``, also with Python 3.8
    branches: t.Tuple[str, ...] = ()  # noqa: UP006
    members: t.Dict[str, StoredMember] = dataclasses.field(default_factory=dict)  # noqa: UP006


def history_path(snapshot: str) -> str:
    """Return the path of the file with the history of a snapshot."""
    return f"{snapshot}.ids"


def write_history(path: str, history: ProvidedHistory) -> None:
    """Write a history to a file in a private directory."""
    with open(path, "w", encoding="utf-8") as stream:
        json.dump(encode(history), stream)


def read_history(path: str) -> ProvidedHistory:
    """Read a history from a file, which may be missing."""
    return decode(ProvidedHistory, json.loads(read_file(path) or b"{}") if os.path.lexists(path) else {})


def copy_for_controller(snapshot: str, history: str, directory: str) -> list[str]:
    """Copy a snapshot, and its history if that file exists, to a directory of the connecting user. Return the names."""
    (name,) = copy_for_fetch([snapshot], directory)
    os.rename(os.path.join(directory, name), os.path.join(directory, SNAPSHOT_FILE_NAME))
    return [SNAPSHOT_FILE_NAME, *(copy_for_fetch([history], directory) if os.path.exists(history) else [])]


def keep_on_host(snapshot: str, data_dir: str) -> str:
    """Move a snapshot and its history next to the data directory, and return the new path of the snapshot."""
    kept = staged_snapshot_path(data_dir)
    os.chmod(snapshot, 0o600)  # until now, the private directory has protected the file
    os.replace(snapshot, kept)
    if os.path.exists(history_path(snapshot)):
        os.replace(history_path(snapshot), history_path(kept))
    return kept


def remove_kept_snapshot(data_dir: str) -> None:
    """Remove the files of ``keep_on_host``, if they exist."""
    kept = staged_snapshot_path(data_dir)
    for path in (kept, history_path(kept)):
        remove_file(path)
