# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The archived log of a member: which pieces there are, and what they contain.

BACKUPS/CLUSTER.log/TIME-MEMBER-CLUSTER/HOUR/NUMBER-TIME-LAST[-RAFT].gz

With an old snapshot's database, the log since then gives the database of any moment in between. A chain has a log
without gaps, and its pieces are numbered. While nothing is written to the cluster, each piece replaces the one before.
All that is needed to choose from them is in their names: when the log was read, the index of the last entry, and that
of the newest raft snapshot, if the piece has one. A piece is compressed: a line of JSON, and then records as they are
in the log. Its checksum is that of gzip.

The program that archives logs on hosts imports this.
"""

from __future__ import annotations

import calendar
import contextlib
import dataclasses
import functools
import gzip
import itertools
import json
import math
import os
import re
import tempfile
import time
import typing as t
import zlib

from ..._core.duration import moment_text
from ..._core.errors import DataError
from ..._data_directory.bolt import Database
from ..._machine.files import list_directory, move_whole, remove_file
from ..snapshot.files import PARTIAL, Snapshot, SnapshotError, plain_name

_LOGS = ".log"
_STAMP = "%Y%m%dT%H%M%SZ"
_CHAIN = re.compile(r"(\d{8}T\d{6}Z)-([0-9a-f]+)-([0-9a-f]+)\Z")
_PIECE = re.compile(r"(\d{8})-(\d{8}T\d{6}Z)-([0-9a-f]+)(?:-([0-9a-f]+))?\.gz\Z")
_GROWING = 86400.0  # seconds without a new piece after which a chain has ended
_HOUR = len("20261221T14")
_UNCOMMITTED = 120.0  # seconds; a leader without a quorum accepts entries for an election timeout, 50 s at most


@dataclasses.dataclass(frozen=True)
class Piece:
    """``until`` is when the log was read, in seconds since the epoch. ``last`` is the raft index of the last entry.

    ``raft`` is the index of the raft snapshot that the piece contains, ``None`` if it has none. etcd reads the log from
    there on. It is 0 for a log that begins with the cluster.
    """

    path: str
    number: int
    until: float
    last: int
    raft: int | None = None


@dataclasses.dataclass(frozen=True)
class Chain:
    """Pieces without a gap, of one member. ``cluster_id`` is hexadecimal."""

    member_id: str
    cluster_id: str
    pieces: tuple[Piece, ...]

    @property
    def is_whole(self) -> bool:
        """Whether it begins with the cluster, which was empty. So it needs no snapshot."""
        return self.pieces[0].number == 0 == self.pieces[0].raft


@dataclasses.dataclass(frozen=True)
class Content:
    """What a piece contains besides ``records``.

    ``checksum`` is that of the record before the first one, and ``position`` where the last one ends in the member's
    log. ``first`` is the lowest index of an entry, 0 if there is none. ``moments`` are times with the last index that
    the log can have had then. They are exact from ``timed_from`` on: before it, nothing read the log. ``until`` is that
    of the piece, whose name has whole seconds. ``applied`` is an index with its revision, 0 if unknown. ``metadata`` is
    the record with the IDs of member and cluster, and ``raft_name`` and ``raft_data`` are the raft snapshot; all three
    are hexadecimal or text.
    """

    checksum: int
    position: tuple[str, int, int, int]
    first: int = 0
    term: int = 0
    moments: tuple[tuple[float, int], ...] = ()
    timed_from: float = 0.0
    until: float = 0.0
    applied: tuple[int, int] = (0, 0)
    metadata: str = ""
    raft_name: str = ""
    raft_data: str = ""


# Names


def directory_of(backups: str, cluster: str) -> str:
    """Where the log of a cluster is archived."""
    return os.path.join(backups, f"{plain_name(cluster)}{_LOGS}")


def chain_name(begun: float, member_id: str, cluster_id: str) -> str:
    return f"{stamp_of(begun)}-{member_id}-{cluster_id}"


def stamp_of(moment: float) -> str:
    return time.strftime(_STAMP, time.gmtime(moment))


def _moment_of(stamp: str) -> float:
    """The time of a piece. An archive of a week has ten thousand, so Python's parser only reads each hour."""
    return _beginning_of(stamp[:_HOUR]) + 60.0 * int(stamp[_HOUR : _HOUR + 2]) + int(stamp[_HOUR + 2 : _HOUR + 4])


@functools.lru_cache(maxsize=1)
def _beginning_of(hour: str) -> int:
    return calendar.timegm(time.strptime(hour, _STAMP[: -len("%M%SZ")]))


def chains(backups: str, cluster: str) -> tuple[Chain, ...]:
    """All chains of a cluster, the newest last. A missing piece divides a chain into two."""
    return _chains_in(directory_of(backups, cluster))


def former_chains(backups: str, cluster: str, cluster_ids: t.Container[str]) -> tuple[Chain, ...]:
    """Those from before the cluster was renamed."""
    others = [chains for name, chains in chains_by_name(backups).items() if name != plain_name(cluster)]
    return tuple(chain for of_name in others for chain in of_name if chain.cluster_id in cluster_ids)


def chains_by_name(backups: str) -> dict[str, tuple[Chain, ...]]:
    """The chains of each name that a cluster has, or has had, as it is in the names of files."""
    names = [name for name in list_directory(backups) if name.endswith(_LOGS)]
    return {name[: -len(_LOGS)]: _chains_in(os.path.join(backups, name)) for name in names}


def _chains_in(directory: str) -> tuple[Chain, ...]:
    parts = []
    for name in list_directory(directory):
        match = _CHAIN.match(name)
        if match is not None:
            by_number = {piece.number: piece for piece in _pieces(os.path.join(directory, name))}
            pieces = [by_number[number] for number in sorted(by_number)]
            parts += [Chain(match.group(2), match.group(3), part) for part in without_gaps(pieces)]
    return tuple(sorted(parts, key=lambda chain: chain.pieces[-1].until))


def replaced(backups: str, cluster: str, before: float) -> list[Piece]:
    """Pieces from before a time that have a later one with the same number. Those after it may be read just now."""
    directory = directory_of(backups, cluster)
    pieces = []
    for name in filter(_CHAIN.match, list_directory(directory)):
        of_chain = _pieces(os.path.join(directory, name))
        pieces += [piece for piece, following in zip(of_chain, of_chain[1:]) if piece.number == following.number]
    return [piece for piece in pieces if piece.until < before]


def _pieces(chain: str) -> list[Piece]:
    """All pieces by number and time."""
    pieces = []
    for hour in list_directory(chain):
        folder = os.path.join(chain, hour)
        for name in list_directory(folder):
            match = _PIECE.match(name)
            if match is not None:
                number, stamp, last, raft = match.groups()
                indexes = int(last, 16), int(raft, 16) if raft else None
                pieces.append(Piece(f"{folder}/{name}", int(number), _moment_of(stamp), *indexes))
    return sorted(pieces, key=lambda piece: (piece.number, piece.until))


def without_gaps(pieces: t.Sequence[Piece]) -> list[tuple[Piece, ...]]:
    """Pieces by number, divided where one is missing."""
    numbered = itertools.groupby(enumerate(pieces), key=lambda item: item[1].number - item[0])
    return [tuple(piece for _position, piece in part) for _offset, part in numbered]


# What can be restored


def index_at(pieces: t.Sequence[Piece], moment: float) -> int | None:
    """An index that the log had reached by then; ``None`` if it was not archived yet.

    If a clock was set back, the moment may have come twice. The first time counts, so that nothing is missing.
    """
    ends = [*(piece.until for piece in pieces[1:]), math.inf]
    last_before = (
        piece.last for piece, end in zip(pieces, ends) if piece.until <= moment and (moment < end or end < piece.until)
    )
    return next(last_before, None)


def raft_before(pieces: t.Iterable[Piece], index: int) -> Piece | None:
    """The piece with the newest raft snapshot up to an index."""
    candidates = [(piece.raft, piece) for piece in pieces if piece.raft is not None and piece.raft <= index]
    return max(candidates, key=lambda candidate: candidate[0])[1] if candidates else None


def needed_after(pieces: t.Sequence[Piece], index: int) -> tuple[Piece, ...]:
    """The pieces to read on top of a database with all entries up to ``index``; none if they begin too late."""
    start = raft_before(pieces, index)
    if start is None:
        return ()
    covered = [position for position, piece in enumerate(pieces) if piece.last <= (start.raft or 0)]
    if not covered and pieces[0].number:
        return ()
    return tuple(pieces[covered[-1] + 1 if covered else 0 :]) or tuple(pieces[-1:])


def can_begin(pieces: t.Sequence[Piece]) -> bool:
    """Whether the log can be read on top of a snapshot that is taken now."""
    return bool(needed_after(pieces, pieces[-1].last))


def is_base(snapshot: Snapshot, chain: Chain) -> bool:
    """Whether the log reaches back to a snapshot, so that moments after it can be restored."""
    return bool(_needed_for_base(snapshot, chain))


def _needed_for_base(snapshot: Snapshot, chain: Chain) -> tuple[Piece, ...]:
    """The pieces to read on top of a snapshot; none if the log does not reach back to it."""
    if snapshot.cluster_id != chain.cluster_id:
        return ()
    return needed_after(chain.pieces, _index_of_base(snapshot, chain))


def _index_of_base(snapshot: Snapshot, chain: Chain) -> int:
    """Return the raft index of a snapshot. It may be from before the chain: a restored cluster begins with one."""
    index = index_at(chain.pieces, snapshot.time)
    return raft_index(snapshot.path) if index is None else index


def raft_index(path: str) -> int:
    """Up to which entry of the log a snapshot has all; -1 if it is damaged."""
    with contextlib.suppress(DataError), contextlib.closing(Database(path)) as database:
        return database.applied()[0]
    return -1


def first_base(chain: Chain, snapshots: t.Iterable[Snapshot]) -> Snapshot | None:
    """The oldest snapshot after which moments can be restored with a chain."""
    until = chain.pieces[-1].until
    oldest_first = sorted((taken for taken in snapshots if taken.time <= until), key=lambda taken: taken.time)
    return next((snapshot for snapshot in oldest_first if is_base(snapshot, chain)), None)


def restorable(all_chains: t.Iterable[Chain], snapshots: t.Sequence[Snapshot]) -> tuple[tuple[float, float], ...]:
    """From when to when any moment can be restored, the latest last."""
    spans = []
    for chain in all_chains:
        base = first_base(chain, snapshots)
        if chain.is_whole or base is not None:
            since = 0.0 if base is None or chain.is_whole else base.time
            spans.append((max(since, chain.pieces[0].until), chain.pieces[-1].until))
    return joined(spans)


def restorable_text(spans: t.Iterable[tuple[float, float]]) -> str:
    """A sentence with the moments that can be restored."""
    kept = ", ".join(f"from {moment_text(since)} to {moment_text(until)}" for since, until in joined(spans))
    return f"Any moment can be restored {kept}." if kept else "There is no archived log."


def joined(spans: t.Iterable[tuple[float, float]]) -> tuple[tuple[float, float], ...]:
    """Spans of time, with those that overlap as one."""
    merged: list[tuple[float, float]] = []
    for since, until in sorted(spans):
        if merged and since <= merged[-1][1]:
            merged[-1] = (merged[-1][0], max(until, merged[-1][1]))
        else:
            merged.append((since, until))
    return tuple(merged)


def outdated(chain: Chain, taken: t.Sequence[Snapshot], now: float) -> tuple[Piece, ...]:
    """The pieces that no snapshot needs any more. A chain that still grows may be waiting for its first snapshot."""
    if chain.is_whole and now - chain.pieces[0].until < _GROWING:
        return ()
    base = first_base(chain, taken)
    if base is None:
        return () if now - chain.pieces[-1].until < _GROWING else chain.pieces
    # A snapshot from a clock that was behind looks like the oldest snapshot, so the lowest revision counts, too.
    until = chain.pieces[-1].until
    by_revision = sorted(
        (each for each in taken if each.revision and each.time <= until), key=lambda each: each.revision
    )
    lowest = next((snapshot for snapshot in by_revision if is_base(snapshot, chain)), base)
    first = min(_first_kept(base, chain), _first_kept(lowest, chain))
    return tuple(piece for piece in chain.pieces if piece.number < first)


def _first_kept(base: Snapshot, chain: Chain) -> int:
    """Return the number of the first piece that has to stay for a snapshot."""
    # One more piece is kept, as its last index shows where the next one begins.
    first = _needed_for_base(base, chain)[0].number - 1
    # If the cluster was idle after its raft snapshot, the piece with that raft snapshot comes even earlier.
    with_raft_snapshot = raft_before(chain.pieces, _index_of_base(base, chain))
    return first if with_raft_snapshot is None else min(first, with_raft_snapshot.number)


def intact(all_chains: t.Iterable[Chain], taken: t.Sequence[Snapshot], moment: float) -> tuple[Chain, ...]:
    """The chains without pieces that are damaged, as far as a moment needs them."""
    parts = []
    for chain in all_chains:
        damaged = set(itertools.filterfalse(_is_whole, _needed_for(chain, taken, moment)))
        whole = [piece for piece in chain.pieces if piece not in damaged]
        parts += [dataclasses.replace(chain, pieces=part) for part in without_gaps(whole)]
    return tuple(parts)


def _needed_for(chain: Chain, taken: t.Iterable[Snapshot], moment: float) -> tuple[Piece, ...]:
    """The pieces to read for a moment, after the newest snapshot before it."""
    before = [snapshot for snapshot in taken if snapshot.time <= moment]
    for base in sorted(before, key=lambda snapshot: snapshot.time, reverse=True):
        pieces = _needed_for_base(base, chain)
        if pieces:
            break
    else:
        pieces = chain.pieces if chain.is_whole else ()
    return pieces[: sum(piece.until < moment for piece in pieces) + 1]


# Files


def write_piece(chain: str, piece: Piece, content: Content, records: bytes) -> Piece:
    """Add a piece to the directory of a chain. ``piece`` has no path yet.

    :raises OSError: it could not be written, and there is none.
    """
    stamp = stamp_of(piece.until)
    folder = os.path.join(chain, stamp[:_HOUR])
    os.makedirs(folder, mode=0o700, exist_ok=True)
    raft = "" if piece.raft is None else f"-{piece.raft:x}"
    path = os.path.join(folder, f"{piece.number:08}-{stamp}-{piece.last:x}{raft}.gz")
    handle, temporary = tempfile.mkstemp(prefix=PARTIAL, dir=chain)
    try:
        with open(handle, "wb") as stream:
            stream.write(gzip.compress(json.dumps(dataclasses.asdict(content)).encode() + b"\n" + records, 3))
        move_whole(temporary, path)
    except BaseException:
        remove_file(temporary)
        raise
    return dataclasses.replace(piece, path=path)


def read_content(path: str) -> Content:
    """What a piece contains, without its records.

    :raises SnapshotError: it is damaged.
    """
    with _opened(path) as stream:
        return _content_of(stream.readline())


def _is_whole(piece: Piece) -> bool:
    try:
        read_piece(piece.path)
    except SnapshotError:
        return False
    return True


def read_piece(path: str) -> tuple[Content, bytes]:
    """What a piece contains, and its records. The checksum is verified.

    :raises SnapshotError: it is damaged.
    """
    with _opened(path) as stream:
        return _content_of(stream.readline()), stream.read()


@contextlib.contextmanager
def _opened(path: str) -> t.Iterator[t.IO[bytes]]:
    try:
        with gzip.open(path) as stream:
            yield t.cast("t.IO[bytes]", stream)
    except (OSError, EOFError, ValueError, KeyError, TypeError, zlib.error) as error:
        raise SnapshotError(f"{path} is damaged: {error}. Moments after it need a newer snapshot.") from error


def _content_of(line: bytes) -> Content:
    stored = json.loads(line)
    moments = tuple((moment, index) for moment, index in stored.pop("moments"))
    return Content(**{**stored, **{name: tuple(stored[name]) for name in ("position", "applied")}, "moments": moments})


def reached_at(pieces: t.Sequence[Piece], moment: float) -> int:
    """The index of the last entry that the log had at a moment, 0 if that is not known.

    Entries that a new leader has replaced since then do not count. If a clock was set back, the moment may have come
    twice. The last time counts.

    :raises SnapshotError: a piece is damaged, or nothing read the log then.
    """
    ends = [piece.until for piece in pieces]
    spans = enumerate(zip([0.0, *ends], ends))
    within = [position for position, (begin, end) in spans if moment <= end and (begin < moment or end < begin)]
    containing = within[-1] if within else len(pieces) - 1
    _verify_times(pieces[max(containing - 1, 0) : containing + 1], moment)
    kept = min(_beginnings(pieces[containing + 1 :], moment + _UNCOMMITTED), default=pieces[-1].last + 1) - 1
    for piece in reversed(pieces[: containing + 1]):
        content = read_content(piece.path)
        reached = [index for since, index in content.moments if since <= moment]
        if reached:
            return min(reached[-1], kept)
        kept = min(kept, content.first - 1) if content.first else kept
    return 0


def _verify_times(pieces: t.Sequence[Piece], moment: float) -> None:
    """:raises SnapshotError: the last of these pieces has entries from that time, and it is not known which."""
    if len(pieces) < 2:
        return
    before, after = (read_content(piece.path) for piece in pieces)
    if before.until < moment < after.timed_from:
        stopped, started = moment_text(before.until), moment_text(math.ceil(after.timed_from))
        raise SnapshotError(
            f"Nothing read the log from {stopped} to {started}, so what was written between them has no time. Restore "
            "one of these two moments."
        )


def revisions_at(pieces: t.Sequence[Piece], index: int) -> tuple[int, int]:
    """The lowest and the highest revision that the cluster can have had with an entry; 0 if that is not known.

    Every entry adds one revision at most.

    :raises SnapshotError: a piece is damaged.
    """
    containing = next((number for number, piece in enumerate(pieces) if piece.last >= index), len(pieces) - 1)
    near = [read_content(piece.path).applied for piece in pieces[max(containing - 1, 0) : containing + 2]]
    distances = [(revision, index - applied) for applied, revision in near if revision]
    lowest = max((max(revision + min(distance, 0), 1) for revision, distance in distances), default=0)
    return lowest, min((revision + max(distance, 0) for revision, distance in distances), default=0)


def committed(piece: Piece, following: t.Iterable[Piece]) -> int:
    """The index of the last entry up to a piece that no later one has replaced."""
    return min([piece.last, *(first - 1 for first in _beginnings(following, piece.until + _UNCOMMITTED))])


def _beginnings(pieces: t.Iterable[Piece], until: float) -> t.Iterator[int]:
    """The lowest index in each piece that has entries, up to the first one after a time."""
    for piece in pieces:
        first = read_content(piece.path).first
        if first:
            yield first
            if piece.until > until:
                return
