# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and date the note that a restore leaves in a data directory."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import re
import typing as t

from .._core.branches import parse_branches
from .._machine.owner_files import open_directory, read_file, replace_entry

RESTORE_NOTE_FILE = "restored"  # the name of the file
NEEDS_RUN = "needs-run"
"""The line of a note that keeps a boot from completing the restore. Releases up to 1.5.0 write no start permits."""
_MAX_NOTE_BYTES = 1 << 20
_ID = re.compile(r"\w+", re.ASCII)


class RestoreNote(t.NamedTuple):
    """The content of a restore note. Early releases wrote only ``time``.

    * ``time``: when the data was restored, in seconds since the epoch; 0 if it was not restored.
    * ``former_ids``: the previous IDs of the cluster.
    * ``end``: the term and index of the last entry of the previous WAL that the restored data includes.
    * ``members``: one peer URL for each previous member, by name.
    * ``branches``: the cluster's history, the last restore first, see ``branches.Branch``.
    * ``needs_run``: whether the note has the line ``NEEDS_RUN``.
    """

    time: int = 0
    former_ids: tuple[str, ...] = ()
    end: t.Sequence[int] = (0, 0)
    members: t.Mapping[str, str] = {}
    branches: tuple[str, ...] = ()
    needs_run: bool = False


def read_restore_note(data_dir: str) -> RestoreNote:
    """Read the restore note in a data directory. Return an empty note if the file is unreadable or not valid.

    The file has the time of the restore, one previous cluster ID or branch per line, and optionally a JSON list with
    the other fields. Invalid lines are dropped, because the service user can write the note, and its lines become part
    of file names and of restic tags. Earlier releases drop the branches in the same way.
    """
    with contextlib.suppress(OSError, ValueError, TypeError, RecursionError):
        moment, *ids = read_file(os.path.join(data_dir, RESTORE_NOTE_FILE), _MAX_NOTE_BYTES).decode().splitlines()
        more = json.loads(ids.pop()) if ids and ids[-1].startswith("[") else ()
        note = RestoreNote(int(moment), tuple(filter(_ID.fullmatch, ids)), *more)
        note = note._replace(branches=tuple(map(str, parse_branches(ids))), needs_run=NEEDS_RUN in ids)
        has_end = [type(number) for number in note.end] == [int, int]
        if has_end and isinstance(note.members, dict) and all(isinstance(url, str) for url in note.members.values()):
            return note
    return RestoreNote()


def set_last_restore_time(data_dir: str, now: float) -> None:
    """Set the time of the last restore's branches to ``now``, when the restored data takes effect.

    The previous cluster keeps serving while the data is prepared, and that period is part of its history.

    :raises OSError: the note cannot be replaced.
    """
    branches = parse_branches(read_restore_note(data_dir).branches)
    if not branches:
        return
    dated = {
        str(branch): str(dataclasses.replace(branch, time=now))
        for branch in branches
        if branch.cluster_id == branches[0].cluster_id
    }
    lines = read_file(os.path.join(data_dir, RESTORE_NOTE_FILE), _MAX_NOTE_BYTES).decode().splitlines()
    with open_directory(data_dir) as directory, replace_entry(directory, RESTORE_NOTE_FILE, 0o600) as stream:
        stream.write("\n".join(dated.get(line, line) for line in lines).encode())
        if os.geteuid() == 0:
            owner = os.fstat(directory)
            os.fchown(stream.fileno(), owner.st_uid, owner.st_gid)
