# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Store a member's WAL archive in a restic repository, and choose among the stored archives.

Each entry has the whole archive, so it replaces the entries before it. That is not true after the machine was reset to
an image. The member then begins a new timeline, and the last entry of the previous timeline stays in the repository.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import time
import typing as t

from ..._core.branches import Position
from ..._core.duration import parse_time
from ..._core.lineage import Age, History, is_in_future, sort_newest_first
from ..snapshot.files import SnapshotError
from ..snapshot.restic import Restic
from ..snapshot.restic_entries import Entry, Listing, stored_numbers, tagged_cluster_ids
from .pieces import Chain, read_content
from .timeline import read_end

_TIMELINE = "timeline="  # prefix of the tag; the first timeline of a member has no such tag


class LogEnd(t.NamedTuple):
    """Where a stored archive ends. This is stored with each entry, and the order of the fields must not change.

    ``serial`` orders the entries of a timeline, and ``since`` is the first time that differs from the previous
    timeline. ``piece`` is the number of the last piece, and ``checksum`` is the running checksum of the WAL there.
    """

    serial: int
    since: int
    until: int
    piece: int
    checksum: int
    revision: int
    term: int
    last: int


@dataclasses.dataclass(frozen=True)
class StoredLog:
    """A repository entry with a WAL archive. ``end`` is ``None`` in entries from before timelines were tracked."""

    id: str
    member: str
    timeline: str
    ids: tuple[str, ...]
    stored_at: float
    end: LogEnd | None = None

    @property
    def cluster_id(self) -> str:
        """The ID of the member's cluster, or an empty string in entries of early releases."""
        return next(iter(self.ids), "")

    @property
    def until(self) -> float:
        """The Unix time at which the archive ends, or at which the archive was stored if its end is unknown."""
        return self.end.until if self.end else self.stored_at


def parse_log(entry: Entry) -> StoredLog:
    """Convert an entry in the output of ``restic snapshots`` to a ``StoredLog``."""
    tags, numbers = entry["tags"], stored_numbers(entry)
    size = len(LogEnd._fields)
    return StoredLog(
        id=entry["id"],
        member=",".join(sorted(tag for tag in tags if "=" not in tag)),
        timeline=next((tag for tag in tags if tag.startswith(_TIMELINE)), ""),
        ids=tagged_cluster_ids(entry),
        stored_at=parse_time(entry["time"]),
        end=LogEnd(*numbers[:size]) if len(numbers) >= size else None,
    )


def last_entries(logs: t.Iterable[StoredLog], now: float) -> list[StoredLog]:
    """Return the last entry of each timeline of each member."""

    def order(log: StoredLog) -> tuple[int, bool, float]:
        """Return a sort key that puts the last entry of a timeline last: by serial, then by a plausible time."""
        return log.end.serial if log.end else 0, not is_in_future(log.stored_at, now), log.stored_at

    return list({(log.member, log.timeline): log for log in sorted(logs, key=order)}.values())


def logs_to_read(
    logs: t.Sequence[StoredLog], moment: float | None, now: float, history: History | None = None
) -> list[StoredLog]:
    """Return the entries that may cover the time ``moment``, by default the latest state, the best entry first."""

    def age_of(log: StoredLog) -> Age:
        """Return the values by which an entry is ordered: its cluster IDs, and the raft state and time at its end."""
        if log.end is None:
            return Age(
                log.ids[1:], Position(log.cluster_id), 0.0 if is_in_future(log.stored_at, now) else log.stored_at
            )
        return Age(log.ids[1:], Position(log.cluster_id, log.end.revision, log.end.term, log.end.last), log.end.until)

    newest_first = sort_newest_first(last_entries(logs, now), age_of, history)
    if moment is None:
        return newest_first
    # For a time before its start, a timeline only has the state of the disk image.
    begun = [log for log in newest_first if log.end is None or log.end.since <= moment]
    # Without timelines, the last entry may be from after a reset. So also try the first entries after the time.
    untracked = [log for log in logs if log.end is None and log.stored_at >= moment and log not in begun]
    fallbacks = sorted(untracked, key=lambda log: log.stored_at)[:2]
    return [*sorted(begun, key=lambda log: log.until + 1 <= moment), *fallbacks]


def store_archive(
    repository: Restic,
    directory: str,
    own: t.Sequence[Chain],
    ids: t.Sequence[str],
    listing: Listing,
    branches: t.Sequence[str] = (),
) -> str:
    """Store the WAL archive in ``directory`` in the repository, and return a message if its timeline is a new branch.

    :param own: the chains of the member, with the current chain last.
    :param ids: the IDs that the cluster has had.
    :param listing: may be incomplete. The new entry then never replaces an unread entry of another timeline, and is
        never replaced by an unread entry of its own timeline.
    :param branches: the restores that led to the cluster.
    :raises SnapshotError: restic failed, or the last piece is damaged.
    """
    present = own[-1]
    last = last_entries((parse_log(entry) for entry in listing.logs if present.member_id in entry["tags"]), time.time())
    contained = (log for log in last if _is_contained(log, own))
    continued = max(contained, key=lambda log: (bool(log.end), log.until), default=None)
    if continued is not None:
        timeline = continued.timeline
        serial, since = (continued.end.serial + 1, continued.end.since) if continued.end else (1, 0)
    else:
        timeline = f"{_TIMELINE}{os.urandom(4).hex()}" if last or listing.unread else ""
        serial, since = 1, _first_time_after(present, last)
    if listing.unread:
        # The time exceeds the serial of any unread entry, because a serial grows by less than one per second.
        serial = max(serial, int(time.time()))
    piece = present.pieces[-1]
    checksum = read_content(piece.path).position[3]
    end = LogEnd(serial, since, int(piece.until), piece.number, checksum, *read_end(present).numbers)
    parent = continued.id if continued is not None else ""
    repository.store_log(
        directory, present.member_id, ids, branches=branches, timeline=timeline, numbers=end, parent=parent
    )
    if continued is None and last:
        return (
            "The repository has WAL entries of this member that this host does not have, as after a reset to an image. "
            "They stay in the repository, and a new timeline begins."
        )
    return ""


def _is_contained(log: StoredLog, own: t.Iterable[Chain]) -> bool:
    """Return whether the chains on the host include the last piece of a stored archive.

    An entry without ``end``, from before timelines were tracked, always counts as included.
    """
    if log.end is None:
        return True
    for piece in (piece for chain in own for piece in chain.pieces):
        if (piece.number, piece.last) == (log.end.piece, log.end.last):
            with contextlib.suppress(SnapshotError):
                if read_content(piece.path).position[3] == log.end.checksum:
                    return True
    return False


def _first_time_after(chain: Chain, previous: t.Sequence[StoredLog]) -> int:
    """Return the end time of the chain's first piece after the ``previous`` timelines, or 0 if there are none."""
    if not previous:
        return 0
    ended = max((log.until for log in previous if log.until <= chain.pieces[-1].until), default=0.0)
    return int(next((piece.until for piece in chain.pieces if piece.until > ended), chain.pieces[-1].until))
