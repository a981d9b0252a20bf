# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the parts of the WAL archives that cover a time span, and find the gaps between them."""

from __future__ import annotations

import contextlib
import functools
import math
import typing as t

from ..point_in_time import Replay, choose_intact_replay, choose_replay, may_begin_with
from ..snapshot.files import Snapshot, SnapshotError
from ..wal_archive.own_backups import Listed
from ..wal_archive.pieces import PRECISION_SECONDS, Chain, find_untimed_period, read_content, restorable_spans
from ..wal_archive.stored import ClusterBackups, State, state_at

_read_cached_content = functools.lru_cache(maxsize=8)(read_content)  # consecutive changes are in the same pieces
_MAX_READ_LAG_SECONDS = 10.0  # the WAL archives of different hosts may be read this far apart

Span = t.Tuple[float, float]


class Part(t.NamedTuple):
    """A part of a WAL archive to replay. Entries from before the time ``begun`` have no exact timestamps."""

    replay: Replay
    begun: float


def choose_parts(
    chains: t.Iterable[Chain], taken: t.Sequence[Snapshot], since: float, until: float
) -> tuple[list[Part], list[Span]]:
    """Return the parts to replay for the time from ``since`` to ``until``, and the gaps between them, both in order.

    The times, including each gap's ``(begin, end)``, are in seconds since the epoch.

    Each part starts at the last snapshot before its time, so it also contains earlier entries. Gaps of less than a
    second are ignored.

    :raises SnapshotError: piece 0 of a chosen chain is damaged, even if the replay does not need that piece.
    """
    remaining, found, gaps, reached = list(chains), [], [], since
    while reached < until:
        spans = []
        for chain in remaining:
            # A chain that starts at the bootstrap has all entries, although its first entries have no timestamps.
            known = [(0.0, chain.pieces[-1].until)] if chain.is_whole else restorable_spans([chain], taken)
            spans += [(max(begin, reached), -end, chain) for begin, end in known if end > reached and begin < until]
        if not spans:
            gaps.append((reached, until))
            break
        begin, end, chain = min(spans, key=lambda span: span[:2])
        remaining.remove(chain)
        replay = _plan_part_replay(chain, taken, begin, until)
        if replay is None:
            continue
        if begin > reached:
            gaps.append((reached, begin))
        found.append(Part(replay, _first_read_time(chain)))
        reached = -end
    return found, [(begin, end) for begin, end in gaps if end - begin >= 1]


def _plan_part_replay(chain: Chain, taken: t.Sequence[Snapshot], since: float, until: float) -> Replay | None:
    """Plan a chain's replay from the last intact snapshot before ``since``, or return ``None`` if there is no base."""
    first = None
    with contextlib.suppress(SnapshotError):
        # A snapshot is saved slightly later than its timestamp, so a snapshot from just before can have wanted changes.
        earlier, requested = (max(moment, chain.pieces[0].until) for moment in (since - PRECISION_SECONDS, since))
        first = _plan_replay_to_start(chain, taken, earlier) or _plan_replay_to_start(chain, taken, requested)
    if first is None:
        return None
    bases = [first.base] if first.base.path else []
    # Replay to the end of a piece, because entries within the piece may have no timestamps.
    for piece in chain.pieces:
        if piece.until >= until:
            with contextlib.suppress(SnapshotError):
                return choose_replay([chain], bases, piece.until)
    return choose_replay([chain], bases, None)


def _plan_replay_to_start(chain: Chain, taken: t.Sequence[Snapshot], since: float) -> Replay | None:
    """Plan a replay to ``since``, or to an end of the period without exact times that contains ``since``.

    The start of that period is preferred, because any change in the period may be later than ``since``.

    :raises SnapshotError: a piece is damaged.
    """
    period = find_untimed_period(chain.pieces, since)
    if period is None:
        return choose_intact_replay([chain], taken, since)
    start, end = period
    return choose_intact_replay([chain], taken, math.floor(start)) or choose_intact_replay([chain], taken, end)


def _first_read_time(chain: Chain) -> float:
    """Return when the archiver first read this chain's WAL, or 0 if the first piece is gone or has no entries.

    The time is in seconds since the epoch.
    """
    moments = _read_cached_content(chain.pieces[0].path).moments if not chain.pieces[0].number else ()
    return moments[0][0] if moments else 0.0


def choose_missing_base(
    chain: Chain, kept: ClusterBackups, listed: t.Iterable[Listed], since: float, until: float
) -> Listed | None:
    """Return a stored snapshot with which a chain covers more of a time span than ``kept`` does, or ``None``."""
    fitting = sorted((each for each in listed if may_begin_with(chain, each)), key=lambda each: each.snapshot.time)
    if not fitting:
        return None
    base = next((each for each in reversed(fitting) if each.snapshot.time <= since), fitting[0])
    begin, end = max(since, base.snapshot.time, chain.pieces[0].until), min(until, chain.pieces[-1].until)
    is_covered = any(first <= begin and end <= last for first, last in restorable_spans(*kept))
    return base if begin < end and not is_covered else None


def missing_seconds(found: tuple[list[Part], list[Span]]) -> float:
    """Return the total length in seconds of the gaps in a result of ``choose_parts``."""
    return sum(end - begin for begin, end in found[1])


def measure_coverage(kept: ClusterBackups, since: float, until: float) -> dict[str, t.Any]:
    """Measure how well a host's WAL archive covers a time span, for comparison with the archives of other hosts.

    The result has the covered ``seconds``, and the positions ``reached`` at ``until`` and ``before``, which is
    ``_MAX_READ_LAG_SECONDS`` before ``until``. Both positions are in the cluster ``cluster_id``. A position is a list
    of the number of IDs that the cluster has had, the raft term and the raft index.
    """
    seconds = sum(max(0.0, min(end, until) - max(begin, since)) for begin, end in restorable_spans(*kept))
    earlier, last = (state_at(kept.chains, moment) for moment in (until - _MAX_READ_LAG_SECONDS, until))
    cluster_id = last.cluster_id or earlier.cluster_id
    states = (state if state.cluster_id == cluster_id else State() for state in (earlier, last))
    before, reached = ([len(kept.ids), state.term, state.index] for state in states)
    return {"seconds": round(seconds), "cluster_id": cluster_id, "before": before, "reached": max(before, reached)}


def find_entry_time(all_chains: t.Iterable[Chain], entry: str) -> float | None:
    """Return when the archiver saw a WAL entry, or ``None`` if the chains lack the entry or its exact time.

    ``entry`` has the form ``CLUSTER_ID-INDEX``, with a decimal index, or is empty, which gives ``None``. The time is in
    seconds since the epoch. Of several entries with this index, the last entry counts, because a new leader has
    replaced the others.

    :raises SnapshotError: a piece is damaged.
    """
    cluster_id, _dash, number = entry.partition("-")
    index, found = int(number or 0), None  # an unknown entry is an empty string
    for chain in (chain for chain in all_chains if chain.cluster_id == cluster_id):
        begun = _first_read_time(chain)
        for piece in (piece for piece in chain.pieces if piece.last >= index):
            content = _read_cached_content(piece.path)
            if content.first > index:
                break
            for moment in [moment for moment, last in content.moments if last >= index][:1]:
                found = moment if moment > begun and moment >= content.timed_from else None
    return found
