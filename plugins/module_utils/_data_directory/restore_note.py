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

RESTORED = "restored"  # the name of the file
_MAX_RESTORED_BYTES = 1 << 20
_ID = re.compile(r"\w+", re.ASCII)


class Restored(t.NamedTuple):
    """The note in restored data. Early releases noted only the time, in seconds since the epoch.

    ``former_ids`` are the IDs that the cluster had before, and ``end`` is the last entry that it has of the former log,
    by term and index. ``members`` are those that it had, by name, with a peer URL of each.
    """

    time: int = 0
    former_ids: tuple[str, ...] = ()
    end: t.Sequence[int] = (0, 0)
    members: t.Mapping[str, str] = {}


def restored(data_dir: str) -> Restored:
    """Read the note in a data directory. It is empty if the data was not restored, or if the note is not valid.

    The service user can write the note, and its IDs become part of file names and of restic's tags.
    """
    with contextlib.suppress(OSError, ValueError, TypeError, RecursionError):
        moment, *ids = read_file(os.path.join(data_dir, RESTORED), _MAX_RESTORED_BYTES).decode().splitlines()
        more = json.loads(ids.pop()) if ids and ids[-1].startswith("[") else ()
        note = Restored(int(moment), tuple(filter(_ID.fullmatch, ids)), *more)
        has_end = [type(number) for number in note.end] == [int, int]
        if has_end and isinstance(note.members, dict) and all(isinstance(url, str) for url in note.members.values()):
            return note
    return Restored()
