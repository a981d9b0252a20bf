# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the note that a restore leaves in a data directory."""

from __future__ import annotations

import contextlib
import json
import os
import re
import typing as t

from .._machine.owner_files import read_file

RESTORE_NOTE_FILE = "restored"  # the name of the file
_MAX_NOTE_BYTES = 1 << 20
_ID = re.compile(r"\w+", re.ASCII)


class RestoreNote(t.NamedTuple):
    """The content of a restore note. Early releases wrote only ``time``.

    * ``time``: when the data was restored, in seconds since the epoch; 0 if it was not restored.
    * ``former_ids``: the previous IDs of the cluster.
    * ``end``: the term and index of the last entry of the previous WAL that the restored data includes.
    * ``members``: one peer URL for each previous member, by name.
    """

    time: int = 0
    former_ids: tuple[str, ...] = ()
    end: t.Sequence[int] = (0, 0)
    members: t.Mapping[str, str] = {}


def read_restore_note(data_dir: str) -> RestoreNote:
    """Read the restore note in a data directory. Return an empty note if the file is unreadable or not valid.

    The file has the time of the restore, one previous cluster ID per line, and optionally a JSON list with the other
    fields. IDs with characters other than letters, digits and underscores are dropped, because the service user can
    write the note, and its IDs become part of file names and of restic tags.
    """
    with contextlib.suppress(OSError, ValueError, TypeError, RecursionError):
        moment, *ids = read_file(os.path.join(data_dir, RESTORE_NOTE_FILE), _MAX_NOTE_BYTES).decode().splitlines()
        more = json.loads(ids.pop()) if ids and ids[-1].startswith("[") else ()
        note = RestoreNote(int(moment), tuple(filter(_ID.fullmatch, ids)), *more)
        has_end = [type(number) for number in note.end] == [int, int]
        if has_end and isinstance(note.members, dict) and all(isinstance(url, str) for url in note.members.values()):
            return note
    return RestoreNote()
