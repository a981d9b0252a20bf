# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare archived WALs with each other and with snapshots.

A machine that is reset to an image keeps its cluster ID and member ID, and writes different entries with the same
indexes. The WAL from before the reset and the WAL from after the reset are two timelines of one cluster.
"""

from __future__ import annotations

import contextlib
import time
import typing as t

from ..._core.branches import Position
from ..._core.lineage import CLOCK_SKEW_SECONDS, is_in_future
from ..._data_directory import wal_tail
from ..snapshot.files import SnapshotError
from .pieces import Chain, read_content, revisions_at


def read_end(chain: Chain) -> Position:
    """Return the revision, term and raft index at the end of a chain.

    The revision and the term are 0 if unknown.
    """
    revision = term = 0
    for piece in reversed(chain.pieces):
        with contextlib.suppress(SnapshotError):
            content = read_content(piece.path)
            revision, term = max(revision, content.applied[1]), max(term, content.term)
        if term:  # pieces without entries have no term
            break
    return Position(chain.cluster_id, revision, term, chain.pieces[-1].last)


def find_present_chain(own: t.Sequence[Chain], wal_dir: str) -> Chain | None:
    """Return the chain whose last archived position is still valid in the member's WAL, if there is any."""
    for chain in sorted(own, key=lambda chain: chain.pieces[-1].last, reverse=True):
        with contextlib.suppress(SnapshotError):
            if wal_tail.is_valid_position(wal_dir, wal_tail.Position(*read_content(chain.pieces[-1].path).position)):
                return chain
    return None


def contradicts_snapshot(chain: Chain, snapshot: Position, taken_at: float) -> bool:
    """Return whether a chain contradicts a snapshot, so that its entries must not be replayed on that snapshot.

    ``taken_at`` is the snapshot's time in seconds since the epoch. A member that was down, or a wrong clock, can look
    like a contradiction. An older snapshot is the base in that case.
    """
    if not 0 < snapshot.index <= chain.pieces[-1].last:
        return False
    with contextlib.suppress(SnapshotError):  # a damaged piece is reported when it is replayed
        lowest, highest = revisions_at(chain.pieces, snapshot.index)
        if snapshot.revision and 0 < lowest <= highest and not lowest <= snapshot.revision <= highest:
            return True
        is_after_end = taken_at > max(piece.until for piece in chain.pieces) + 1
        if is_after_end and not is_in_future(taken_at, time.time()) and read_end(chain).revision > snapshot.revision:
            return True
        # A time after the end of the chain comes from a clock that has been corrected since then.
        return taken_at + CLOCK_SKEW_SECONDS < _written_at(chain, snapshot.index) <= chain.pieces[-1].until + 1
    return False


def _written_at(chain: Chain, index: int) -> float:
    """Return when the member first wrote an entry with this index, or 0 if the archiver did not see that happen.

    For an entry without an exact time, the result is the earliest possible time: the end of the previous piece. The
    chain must reach ``index``.
    """
    piece = next(piece for piece in chain.pieces if piece.last >= index)
    content = read_content(piece.path)
    seen = next((moment for moment, last in content.moments if last >= index), 0.0)
    if seen < content.timed_from and piece is not chain.pieces[0]:
        return min(seen, read_content(chain.pieces[chain.pieces.index(piece) - 1].path).until)
    existed_before = piece is chain.pieces[0] and (piece.number > 0 or not seen or seen == content.moments[0][0])
    return 0.0 if existed_before or seen < content.timed_from else seen
