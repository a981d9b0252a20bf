# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and write the files that ``state=provided`` passes on to ``state=prepared``.

These files are the snapshot and, next to it, a list of the previous cluster IDs and the branches of the new cluster.
"""

from __future__ import annotations

import json
import os
import typing as t

from ..._core.branches import parse_branches
from ..._machine.files import remove_file
from ..._machine.owner_files import read_file
from ..fetch import copy_for_fetch
from .staging import staged_snapshot_path

SNAPSHOT_FILE_NAME = "restore.db"


def history_path(snapshot: str) -> str:
    """Return the path of the file that lists the previous cluster IDs and the branches for a snapshot."""
    return f"{snapshot}.ids"


def write_history(path: str, former_ids: t.Iterable[str], branches: t.Iterable[str]) -> None:
    """Write the previous cluster IDs and the branches to a file in a private directory."""
    with open(path, "w", encoding="utf-8") as stream:
        json.dump([*former_ids, *branches], stream)


def read_history(path: str) -> tuple[list[str], list[str]]:
    """Read the previous cluster IDs and the branches from a file, which may be missing."""
    texts: list[str] = json.loads(read_file(path) or b"[]") if os.path.lexists(path) else []
    branches = list(map(str, parse_branches(texts)))
    return [text for text in texts if text not in branches], branches


def copy_for_controller(snapshot: str, directory: str) -> list[str]:
    """Copy a snapshot and its history to a directory of the connecting user, and return the names of the copies."""
    (name,) = copy_for_fetch([snapshot], directory)
    os.rename(os.path.join(directory, name), os.path.join(directory, SNAPSHOT_FILE_NAME))
    history = history_path(snapshot)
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
