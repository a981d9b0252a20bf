# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which parts of the archived logs have a span of time, and where there are gaps."""

from __future__ import annotations

import contextlib
import functools
import typing as t

from ..point_in_time import Replay, choose, choose_whole
from ..snapshot.files import Snapshot, SnapshotError
from ..wal_archive.pieces import Chain, read_content, restorable
from ..wal_archive.stored import Kept, state_by

_content_of = functools.lru_cache(maxsize=8)(read_content)  # changes that follow each other are in the same pieces
_BEHIND = 10.0  # seconds by which logs of different hosts may be read one after the other

Span = t.Tuple[float, float]


class Part(t.NamedTuple):
    """A part of the log to read. Before ``begun``, nothing has noted times."""

    replay: Replay
    begun: float


def parts_of(
    chains: t.Iterable[Chain], taken: t.Sequence[Snapshot], since: float, until: float
) -> tuple[list[Part], list[Span]]:
    """The parts to read, and the gaps between them, both in order.

    Of several logs, the one counts that goes on for the longest time. Each part begins with the last snapshot before
    it, so it has more than it is read for. Gaps of less than a second do not count.
    """
    remaining, found, gaps, reached = list(chains), [], [], since
    while reached < until:
        spans = []
        for chain in remaining:
            # The log of a cluster that began with it is complete, and only lacks times.
            known = [(0.0, chain.pieces[-1].until)] if chain.is_whole else restorable([chain], taken)
            spans += [(max(begin, reached), -end, chain) for begin, end in known if end > reached and begin < until]
        if not spans:
            gaps.append((reached, until))
            break
        begin, end, chain = min(spans, key=lambda span: span[:2])
        remaining.remove(chain)
        replay = _replay(chain, taken, begin, until)
        if replay is None:
            continue
        if begin > reached:
            gaps.append((reached, begin))
        found.append(Part(replay, _begun(chain)))
        reached = -end
    return found, [(begin, end) for begin, end in gaps if end - begin >= 1]


def _replay(chain: Chain, taken: t.Sequence[Snapshot], since: float, until: float) -> Replay | None:
    """How to read a chain from the last whole snapshot before a time on; ``None`` if it cannot be read."""
    first = None
    with contextlib.suppress(SnapshotError):
        first = choose_whole([chain], taken, max(since, chain.pieces[0].until))
    if first is None:
        return None
    bases = [first.base] if first.base.path else []
    # Up to the end of a piece: a moment within it may have no time.
    for piece in chain.pieces:
        if piece.until >= until:
            with contextlib.suppress(SnapshotError):
                return choose([chain], bases, piece.until)
    return choose([chain], bases, None)


def _begun(chain: Chain) -> float:
    """When the log was looked at for the first time."""
    moments = _content_of(chain.pieces[0].path).moments if not chain.pieces[0].number else ()
    return moments[0][0] if moments else 0.0


def missing(found: tuple[list[Part], list[Span]]) -> float:
    """How many seconds there are no parts of."""
    return sum(end - begin for begin, end in found[1])


def extent(kept: Kept, since: float, until: float) -> dict[str, t.Any]:
    """How much the log on a host has of a span, to be compared with those on other hosts."""
    seconds = sum(max(0.0, min(end, until) - max(begin, since)) for begin, end in restorable(*kept))
    states = (state_by(kept.chains, moment) for moment in (until - _BEHIND, until))
    before, reached = ([len(kept.ids), state.term, state.index] for state in states)
    return {"seconds": round(seconds), "before": before, "reached": max(before, reached)}


def seen_at(all_chains: t.Iterable[Chain], entry: str) -> float | None:
    """When a log had an entry; ``None`` if it does not have it, or if nothing looked at it then.

    Of several entries with this index, the last one counts: a new leader has replaced the others.
    """
    cluster_id, _dash, number = entry.partition("-")
    index, found = int(number or 0), None  # an entry that is not known is empty
    for chain in (chain for chain in all_chains if chain.cluster_id == cluster_id):
        begun = _begun(chain)
        for piece in (piece for piece in chain.pieces if piece.last >= index):
            content = _content_of(piece.path)
            if content.first > index:
                break
            for moment in [moment for moment, last in content.moments if last >= index][:1]:
                found = moment if moment > begun and moment >= content.timed_from else None
    return found
