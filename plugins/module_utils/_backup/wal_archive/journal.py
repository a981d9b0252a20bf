# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the times of the WAL entries that are not in a piece yet, so that the times survive a power cut.

The entries themselves survive in the member's WAL. The *time journal* therefore only records where the WAL ended at
which time, as one line of JSON for each observation::

    BACKUPS/CLUSTER.log/times-MEMBER_ID

The host tool imports this module.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import typing as t

from ..._data_directory.wal_tail import Position
from ..._machine.files import open_nofollow


@dataclasses.dataclass(frozen=True)
class Observation:
    """The position at which the WAL ended at ``time``, in seconds since the epoch."""

    time: float
    position: Position


def add_observation(observations: t.Sequence[Observation], new: Observation) -> list[Observation]:
    """Append an observation, and keep only the first and the last observation of an unchanged position."""
    is_unchanged = [earlier.position for earlier in observations[-2:]] == [new.position, new.position]
    return [*(observations[:-1] if is_unchanged else observations), new]


class Journal:
    """The time journal of one member, in the directory of the cluster's WAL archive."""

    def __init__(self, directory: str, member_id: str) -> None:
        """Name the journal's file, which the first call of ``append`` creates."""
        self._path = os.path.join(directory, f"times-{member_id}")
        self._synced_position: Position | None = None

    def append(self, observations: t.Sequence[Observation]) -> None:
        """Append observations, and sync the file if the WAL has grown.

        An idle cluster causes no syncs, because the loss of its observations leaves no write without a time.
        """
        if not observations:
            return
        with open(self._path, "a", encoding="utf-8", opener=open_nofollow) as stream:
            stream.writelines(json.dumps([each.time, *each.position]) + "\n" for each in observations)
            if observations[-1].position != self._synced_position:
                stream.flush()
                os.fsync(stream.fileno())
                self._synced_position = observations[-1].position

    def read(self) -> list[Observation]:
        """Return the observations before the first line that cannot be read, such as a line that a crash has cut."""
        observations = []
        with contextlib.suppress(OSError, ValueError, TypeError), open(self._path, "rb", opener=open_nofollow) as lines:
            for line in lines:
                moment, segment, start, end, checksum = json.loads(line)
                position = Position(str(segment), int(start), int(end), int(checksum))
                observations.append(Observation(float(moment), position))
        return observations

    def clear(self) -> None:
        """Empty the journal. The file stays, because restic fails if a file disappears during an upload."""
        with contextlib.suppress(FileNotFoundError), open(self._path, "r+b", opener=open_nofollow) as stream:
            stream.truncate()
