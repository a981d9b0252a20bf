# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name, list, read and write the files of a member's WAL archive, and work out what they can restore.

Replaying the WAL on the database of an earlier snapshot, the *base*, gives the database at any later point in time. The
archive consists of *chains*. A chain is a part of one member's WAL without gaps, stored as numbered *pieces*::

    BACKUPS/CLUSTER.log/TIME-MEMBER_ID-CLUSTER_ID/HOUR/NUMBER-TIME-LAST[-RAFT].gz

The file names have all that is needed to choose pieces: when the WAL was read, the index of the last entry, and the
index of the raft snapshot if the piece contains one. A piece is a gzip file with one line of JSON, followed by records
in the format of the WAL. The checksum of gzip protects the piece. While nothing is written to the cluster, each new
piece replaces the previous piece.

The host tool imports this module.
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

from ..._core.duration import time_text
from ..._core.errors import DataError
from ..._data_directory.bolt import Database
from ..._machine.files import list_directory, replacing
from ..snapshot.files import PARTIAL, Snapshot, SnapshotError, safe_file_name
from ..spans import merge_spans

PRECISION_SECONDS = 1.0  # a restored point in time can include writes that are this much later
_ARCHIVE_SUFFIX = ".log"
_TIMESTAMP_FORMAT = "%Y%m%dT%H%M%SZ"
_CHAIN = re.compile(r"(\d{8}T\d{6}Z)-([0-9a-f]+)-([0-9a-f]+)\Z")
_PIECE = re.compile(r"(\d{8})-(\d{8}T\d{6}Z)-([0-9a-f]+)(?:-([0-9a-f]+))?\.gz\Z")
_HOUR_PREFIX_LENGTH = len("20261221T14")
_MAX_UNCOMMITTED_SECONDS = 120.0  # a leader without a quorum accepts entries for one election timeout, at most 50 s


@dataclasses.dataclass(frozen=True)
class Piece:
    """One file of a chain, as its name describes it.

    * ``until``: when the WAL was read, in seconds since the epoch.
    * ``last``: the raft index of the last entry.
    * ``raft``: the index of the raft snapshot in the piece, or ``None`` if it has none. etcd replays the WAL from that
      index on. The index is 0 for a WAL that starts at the cluster's bootstrap.
    """

    path: str
    number: int
    until: float
    last: int
    raft: int | None = None


@dataclasses.dataclass(frozen=True)
class Chain:
    """Consecutive pieces of one member's WAL. The IDs are hexadecimal."""

    member_id: str
    cluster_id: str
    pieces: tuple[Piece, ...]

    @property
    def is_whole(self) -> bool:
        """Whether the chain starts with piece 0 and no raft snapshot, at the bootstrap, and needs no base snapshot."""
        return self.pieces[0].number == 0 == self.pieces[0].raft


@dataclasses.dataclass(frozen=True)
class Content:
    """The JSON header of a piece. The field names are part of the stored format.

    * ``checksum``: the checksum of the WAL record before the piece's first record.
    * ``position``: the ``Position`` of the last record in the member's WAL.
    * ``first``, ``term``: the lowest index among the entries and the term of the last entry; 0 without entries.
    * ``moments``: pairs of a time and the highest index that the WAL can have had at that time. If the next pair
      has the same index, its time is when the archiver read these entries, later than usual.
    * ``timed_from``: the time from which ``moments`` is exact. From the end of the previous piece until that time, the
      archiver was stopped or stalled, and the entries have no exact times.
    * ``until``: the exact value of ``Piece.until``, which the file name has in whole seconds.
    * ``applied``: an applied raft index and its revision; zeros if unknown.
    * ``metadata``: the WAL's metadata record with the member ID and the cluster ID, in hexadecimal.
    * ``raft_name``, ``raft_data``: the file name of the raft snapshot, and its content in hexadecimal.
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


def archive_directory(backups: str, cluster: str) -> str:
    """Return the directory of a cluster's WAL archive inside the backup directory ``backups``."""
    return os.path.join(backups, f"{safe_file_name(cluster)}{_ARCHIVE_SUFFIX}")


def chain_name(begun: float, member_id: str, cluster_id: str) -> str:
    """Return a chain's directory name, ``TIMESTAMP-MEMBER_ID-CLUSTER_ID``, with ``begun`` as a UTC timestamp."""
    return f"{format_timestamp(begun)}-{member_id}-{cluster_id}"


def format_timestamp(moment: float) -> str:
    """Format seconds since the epoch as the UTC timestamp of file names, such as ``20261221T143000Z``."""
    return time.strftime(_TIMESTAMP_FORMAT, time.gmtime(moment))


def _parse_timestamp(stamp: str) -> float:
    """Convert the timestamp in a piece's name to seconds since the epoch.

    An archive of a week has ten thousand pieces, so the slow ``strptime`` is called only once for each hour.
    """
    return (
        _parse_hour(stamp[:_HOUR_PREFIX_LENGTH])
        + 60.0 * int(stamp[_HOUR_PREFIX_LENGTH : _HOUR_PREFIX_LENGTH + 2])
        + int(stamp[_HOUR_PREFIX_LENGTH + 2 : _HOUR_PREFIX_LENGTH + 4])
    )


@functools.lru_cache(maxsize=1)
def _parse_hour(hour: str) -> int:
    """Convert an hour such as ``20261221T14`` to seconds since the epoch."""
    return calendar.timegm(time.strptime(hour, _TIMESTAMP_FORMAT[: -len("%M%SZ")]))


def list_chains(backups: str, cluster: str) -> tuple[Chain, ...]:
    """List the chains under the cluster name ``cluster`` in the backup directory ``backups``, by their end time.

    A missing piece splits a chain in two.
    """
    return _list_chains(archive_directory(backups, cluster))


def chains_before_rename(backups: str, cluster: str, cluster_ids: t.Container[str]) -> tuple[Chain, ...]:
    """List the chains in the directory ``backups`` with one of ``cluster_ids`` and a name other than ``cluster``.

    Such chains were archived before a rename.
    """
    others = [chains for name, chains in chains_by_name(backups).items() if name != safe_file_name(cluster)]
    return tuple(chain for of_name in others for chain in of_name if chain.cluster_id in cluster_ids)


def chains_by_name(backups: str) -> dict[str, tuple[Chain, ...]]:
    """List all chains in the backup directory, by cluster name in the form that file names use."""
    names = [name for name in list_directory(backups) if name.endswith(_ARCHIVE_SUFFIX)]
    return {name[: -len(_ARCHIVE_SUFFIX)]: _list_chains(os.path.join(backups, name)) for name in names}


def _list_chains(directory: str) -> tuple[Chain, ...]:
    """List the chains in the directory of a WAL archive, ordered by their end time."""
    names = filter(_CHAIN.match, list_directory(directory))
    return build_chains({name: _list_pieces(os.path.join(directory, name)) for name in names})


def build_chains(pieces_by_directory: t.Mapping[str, t.Iterable[Piece]]) -> tuple[Chain, ...]:
    """Return the chains for the pieces in directories with these names, ordered by their end time.

    A missing piece splits a chain. Of several pieces with the same number, the latest piece counts.
    """
    parts = []
    for name, unsorted in pieces_by_directory.items():
        match = _CHAIN.match(name)
        if match is not None:
            by_number = {piece.number: piece for piece in sorted(unsorted, key=_piece_order)}
            parts += [Chain(match.group(2), match.group(3), part) for part in split_at_gaps(list(by_number.values()))]
    return tuple(sorted(parts, key=lambda chain: chain.pieces[-1].until))


def replaced_pieces(backups: str, cluster: str, before: float) -> list[Piece]:
    """List the pieces that a later piece with the same number has replaced, and that are older than ``before``.

    ``before`` is in seconds since the epoch. More recent replaced pieces are omitted, because a restore may be reading
    them.
    """
    directory = archive_directory(backups, cluster)
    pieces = []
    for name in filter(_CHAIN.match, list_directory(directory)):
        of_chain = _list_pieces(os.path.join(directory, name))
        pieces += [piece for piece, following in zip(of_chain, of_chain[1:]) if piece.number == following.number]
    return [piece for piece in pieces if piece.until < before]


def _list_pieces(chain: str) -> list[Piece]:
    """List all pieces in the directory of a chain, sorted by number and time."""
    folders = [os.path.join(chain, hour) for hour in list_directory(chain)]
    pieces = (parse_piece(folder, name) for folder in folders for name in list_directory(folder))
    return sorted(filter(None, pieces), key=_piece_order)


def parse_piece(folder: str, name: str) -> Piece | None:
    """Return the piece that a file name describes, or ``None`` for another file."""
    match = _PIECE.match(name)
    if match is None:
        return None
    number, stamp, last, raft = match.groups()
    return Piece(
        f"{folder}/{name}", int(number), _parse_timestamp(stamp), int(last, 16), int(raft, 16) if raft else None
    )


def _piece_order(piece: Piece) -> tuple[int, float]:
    return piece.number, piece.until


def split_at_gaps(pieces: t.Sequence[Piece]) -> list[tuple[Piece, ...]]:
    """Split pieces that are sorted by number into runs of consecutive numbers."""
    numbered = itertools.groupby(enumerate(pieces), key=lambda item: item[1].number - item[0])
    return [tuple(piece for _position, piece in part) for _offset, part in numbered]


# What can be restored


def index_at(pieces: t.Sequence[Piece], moment: float) -> int | None:
    """Return the last raft index that was archived by the time ``moment``, or ``None`` if the pieces begin later.

    If a clock was set back, only the pieces up to that jump count, provided that any of them ends by ``moment``, so
    that no entry is missed.
    """
    ends = [*(piece.until for piece in pieces[1:]), math.inf]
    last_before = (
        piece.last for piece, end in zip(pieces, ends) if piece.until <= moment and (moment < end or end < piece.until)
    )
    return next(last_before, None)


def find_raft_snapshot_piece(pieces: t.Iterable[Piece], index: int) -> Piece | None:
    """Return the piece with the newest raft snapshot at or before ``index``, or ``None`` if there is none."""
    candidates = [(piece.raft, piece) for piece in pieces if piece.raft is not None and piece.raft <= index]
    return max(candidates, key=lambda candidate: candidate[0])[1] if candidates else None


def pieces_to_replay(pieces: t.Sequence[Piece], index: int) -> tuple[Piece, ...]:
    """Return the pieces to replay on a database that has applied all entries up to ``index``.

    The replay starts at the newest raft snapshot up to that index.

    The result is empty if there is no such raft snapshot, or if it covers no piece and the chain's piece 0 is missing,
    because entries may then be lacking.
    """
    start = find_raft_snapshot_piece(pieces, index)
    if start is None:
        return ()
    covered = [position for position, piece in enumerate(pieces) if piece.last <= (start.raft or 0)]
    if not covered and pieces[0].number:
        return ()
    return tuple(pieces[covered[-1] + 1 if covered else 0 :]) or tuple(pieces[-1:])


def is_replayable(pieces: t.Sequence[Piece]) -> bool:
    """Return whether these pieces, which must not be empty, could be replayed on a snapshot that is taken now."""
    return bool(pieces_to_replay(pieces, pieces[-1].last))


def is_base(snapshot: Snapshot, chain: Chain) -> bool:
    """Return whether the chain is of the snapshot's cluster and reaches back far enough to be replayed on it."""
    return bool(_needed_for_base(snapshot, chain))


def _needed_for_base(snapshot: Snapshot, chain: Chain) -> tuple[Piece, ...]:
    """Return the pieces to replay on a snapshot, or an empty tuple if the chain cannot be replayed on it."""
    if snapshot.cluster_id != chain.cluster_id:
        return ()
    return pieces_to_replay(chain.pieces, _index_of_base(snapshot, chain))


def _index_of_base(snapshot: Snapshot, chain: Chain) -> int:
    """Return the last raft index that was archived by the time of a snapshot.

    If the snapshot is older than the chain, as the first snapshot of a restored cluster is, read the index from the
    snapshot file. The result is -1 if that file is damaged.
    """
    index = index_at(chain.pieces, snapshot.time)
    return read_applied_index(snapshot.path) if index is None else index


def read_applied_index(path: str) -> int:
    """Return the raft index of the last entry that a snapshot file includes, or -1 if the file is damaged."""
    with contextlib.suppress(DataError), contextlib.closing(Database(path)) as database:
        return database.read_index_and_revision()[0]
    return -1


def first_base(chain: Chain, snapshots: t.Iterable[Snapshot]) -> Snapshot | None:
    """Return the oldest snapshot on which the chain can be replayed, or ``None`` if there is none.

    Snapshots that were taken after the end of the chain do not count.
    """
    until = chain.pieces[-1].until
    oldest_first = sorted((taken for taken in snapshots if taken.time <= until), key=lambda taken: taken.time)
    return next((snapshot for snapshot in oldest_first if is_base(snapshot, chain)), None)


def restorable_spans(all_chains: t.Iterable[Chain], snapshots: t.Sequence[Snapshot]) -> tuple[tuple[float, float], ...]:
    """Return the time spans ``(since, until)`` in which any point in time can be restored, merged and oldest first.

    The times are in seconds since the epoch.
    """
    spans = []
    for chain in all_chains:
        base = first_base(chain, snapshots)
        if chain.is_whole or base is not None:
            since = 0.0 if base is None or chain.is_whole else base.time
            spans.append((max(since, chain.pieces[0].until), chain.pieces[-1].until))
    return merge_spans(spans)


def restorable_text(spans: t.Iterable[tuple[float, float]]) -> str:
    """Return a sentence that tells the user which time spans can be restored.

    The spans, ``(since, until)`` in seconds since the epoch, are merged, and shortened to whole seconds so that the
    named times can be restored. Periods without exact times are not known here, because only the pieces' headers have
    them.
    """
    kept = ", ".join(f"from {time_text(math.ceil(since))} to {time_text(until)}" for since, until in merge_spans(spans))
    if not kept:
        return "No WAL archive was found that reaches past a base snapshot. A new archive needs such a snapshot first."
    return f"Any point in time can be restored {kept}, unless the archiver was interrupted at that time."


def pieces_before(chain: Chain, index: int) -> tuple[Piece, ...]:
    """Return the pieces of a chain that no replay on a snapshot with this raft index, or a higher index, needs."""
    replayed, with_raft_snapshot = pieces_to_replay(chain.pieces, index), find_raft_snapshot_piece(chain.pieces, index)
    if not replayed or with_raft_snapshot is None:
        return ()
    # Keep one more piece, because its last index shows where the next piece begins. If the cluster was idle after its
    # raft snapshot, the piece with that raft snapshot comes even earlier.
    first = min(replayed[0].number - 1, with_raft_snapshot.number)
    return tuple(piece for piece in chain.pieces if piece.number < first)


def intact_chains(all_chains: t.Iterable[Chain], taken: t.Sequence[Snapshot], moment: float) -> tuple[Chain, ...]:
    """Verify the pieces that are needed to restore the time ``moment``, and return the chains without damaged pieces.

    A chain is split where a damaged piece is removed.
    """
    parts = []
    for chain in all_chains:
        damaged = set(itertools.filterfalse(_is_intact, _needed_for(chain, taken, moment)))
        whole = [piece for piece in chain.pieces if piece not in damaged]
        parts += [dataclasses.replace(chain, pieces=part) for part in split_at_gaps(whole)]
    return tuple(parts)


def _needed_for(chain: Chain, taken: t.Iterable[Snapshot], moment: float) -> tuple[Piece, ...]:
    """Return the pieces to replay for the time ``moment``, on the newest suitable snapshot before that time."""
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
    """Write a piece into the directory ``chain`` atomically, and return ``piece`` with its path set.

    :raises OSError: the piece could not be written. No file is left behind.
    """
    stamp = format_timestamp(piece.until)
    folder = os.path.join(chain, stamp[:_HOUR_PREFIX_LENGTH])
    os.makedirs(folder, mode=0o700, exist_ok=True)
    raft = "" if piece.raft is None else f"-{piece.raft:x}"
    path = os.path.join(folder, f"{piece.number:08}-{stamp}-{piece.last:x}{raft}.gz")
    handle, temporary = tempfile.mkstemp(prefix=PARTIAL, dir=chain)
    with replacing(path, temporary, open(handle, "wb")) as stream:
        stream.write(gzip.compress(json.dumps(dataclasses.asdict(content)).encode() + b"\n" + records, 3))
    return dataclasses.replace(piece, path=path)


def read_content(path: str) -> Content:
    """Read the header of a piece, without reading its records or verifying its checksum.

    :raises SnapshotError: the header cannot be read.
    """
    with _open_piece(path) as stream:
        return _parse_content(stream.readline())


def _is_intact(piece: Piece) -> bool:
    """Return whether a piece can be read completely and has a valid checksum."""
    try:
        read_piece(piece.path)
    except SnapshotError:
        return False
    return True


def read_piece(path: str) -> tuple[Content, bytes]:
    """Read the header and the WAL records of a piece, and verify its checksum.

    :raises SnapshotError: the piece is missing, unreadable or damaged.
    """
    with _open_piece(path) as stream:
        return _parse_content(stream.readline()), stream.read()


@contextlib.contextmanager
def _open_piece(path: str) -> t.Iterator[t.IO[bytes]]:
    """Open a piece for reading, and convert read and parse errors in the ``with`` block to ``SnapshotError``."""
    try:
        with gzip.open(path) as stream:
            yield t.cast("t.IO[bytes]", stream)
    except (OSError, EOFError, ValueError, KeyError, TypeError, zlib.error) as error:
        raise SnapshotError(f"{path} is damaged: {error}. Later points in time need a newer snapshot.") from error


def _parse_content(line: bytes) -> Content:
    """Parse the JSON header line of a piece."""
    stored = json.loads(line)
    moments = tuple((moment, index) for moment, index in stored.pop("moments"))
    return Content(**{**stored, **{name: tuple(stored[name]) for name in ("position", "applied")}, "moments": moments})


def last_index_at(pieces: t.Sequence[Piece], moment: float) -> int:
    """Return the index of the last entry that the WAL had at the time ``moment``, or 0 if that is not known.

    Entries that a new leader replaced later do not count. If a clock was set back, the time may have occurred twice.
    The last occurrence counts.

    :raises SnapshotError: a piece is damaged, or the entries around that time have no exact times.
    """
    containing = _find_containing(pieces, moment)
    latest = _find_latest_entry_time(pieces, moment)
    kept = (
        min(_first_indexes(pieces[containing + 1 :], moment + _MAX_UNCOMMITTED_SECONDS), default=pieces[-1].last + 1)
        - 1
    )
    for piece in reversed(pieces[: containing + 1]):
        content = read_content(piece.path)
        reached = [index for since, index in content.moments if since <= latest]
        if reached:
            return min(reached[-1], kept)
        kept = min(kept, content.first - 1) if content.first else kept
    return 0


def _find_containing(pieces: t.Sequence[Piece], moment: float) -> int:
    """Return the position of the last piece that covers the time ``moment``, or else of the last piece."""
    ends = [piece.until for piece in pieces]
    spans = enumerate(zip([0.0, *ends], ends))
    within = [position for position, (begin, end) in spans if moment <= end and (begin < moment or end < begin)]
    return within[-1] if within else len(pieces) - 1


def find_untimed_period(pieces: t.Sequence[Piece], moment: float) -> tuple[float, float] | None:
    """Return the start and the end of the period without exact times around ``moment``, or ``None`` if there is none.

    The entries of such a period may be from before or after ``moment``.

    :raises SnapshotError: a piece is damaged.
    """
    containing = _find_containing(pieces, moment)
    if not containing:
        return None
    before, after = (read_content(piece.path) for piece in pieces[containing - 1 : containing + 1])
    return (before.until, after.timed_from) if before.until < moment < after.timed_from else None


def _find_latest_entry_time(pieces: t.Sequence[Piece], moment: float) -> float:
    """Check that ``moment`` can be restored, and return the latest timestamp of the entries that belong to it.

    The last ``PRECISION_SECONDS`` of a period without exact times can be restored, with all entries of that period.

    :raises SnapshotError: ``moment`` is earlier in such a period, or a piece is damaged.
    """
    period = find_untimed_period(pieces, moment)
    if period is None:
        return moment
    start, end = period
    if moment < end - PRECISION_SECONDS:
        raise SnapshotError(
            f"The times of the writes between {time_text(start)} and {time_text(end)} are not known, because the host "
            "was down, or its WAL archiver was stopped, stalled or out of disk space. Restore to one of these two "
            "times."
        )
    moments = read_content(pieces[_find_containing(pieces, moment)].path).moments
    return max([moment, *(since for since, _index in moments if since < end)])


def revisions_at(pieces: t.Sequence[Piece], index: int) -> tuple[int, int]:
    """Return the lowest and the highest revision that the cluster can have had at a raft index, or zeros if unknown.

    The bounds follow from the revisions in the piece with this index and its two neighbors, because every entry adds at
    most one revision.

    :raises SnapshotError: a piece is damaged.
    """
    containing = next((number for number, piece in enumerate(pieces) if piece.last >= index), len(pieces) - 1)
    near = [read_content(piece.path).applied for piece in pieces[max(containing - 1, 0) : containing + 2]]
    distances = [(revision, index - applied) for applied, revision in near if revision]
    lowest = max((max(revision + min(distance, 0), 1) for revision, distance in distances), default=0)
    return lowest, min((revision + max(distance, 0) for revision, distance in distances), default=0)


def pieces_for_planning(pieces: t.Sequence[Piece], index: int, moment: float | None) -> set[Piece]:
    """Return the pieces whose headers are read to plan a replay from the raft index ``index`` to the time ``moment``.

    These are the neighbors of that index, of that time and of the chain's end, up to the nearest pieces with entries.
    """

    def widen(first: int, last: int) -> t.Sequence[Piece]:
        """Return a range of pieces, with a piece on each side whose name shows that it has entries."""
        while first > 0 and pieces[first].last == pieces[first - 1].last:
            first -= 1
        while 0 < last < end and pieces[last].last == pieces[last - 1].last:
            last += 1
        return pieces[first : last + 1]

    end = len(pieces) - 1
    at_index = next((position for position, piece in enumerate(pieces) if piece.last >= index), end)
    needed = {*pieces[max(at_index - 1, 0) : at_index + 2], *widen(end, end)}
    if moment is not None:
        at_moment = _find_containing(pieces, moment)
        later = (
            position
            for position in range(at_moment + 1, end)
            if pieces[position].until > moment + _MAX_UNCOMMITTED_SECONDS
        )
        needed.update(widen(max(at_moment - 1, 0), next(later, end)))
    return needed


def committed_index(piece: Piece, following: t.Iterable[Piece]) -> int:
    """Return the highest raft index up to the end of ``piece`` that the ``following`` pieces do not overwrite.

    :raises SnapshotError: a piece is damaged.
    """
    return min(
        [piece.last, *(first - 1 for first in _first_indexes(following, piece.until + _MAX_UNCOMMITTED_SECONDS))]
    )


def _first_indexes(pieces: t.Iterable[Piece], until: float) -> t.Iterator[int]:
    """Yield the lowest index of each piece with entries, up to and including the first such piece after ``until``."""
    for piece in pieces:
        first = read_content(piece.path).first
        if first:
            yield first
            if piece.until > until:
                return
