# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which backups a host deletes, and which it uploads first. This module does no I/O.

A backup has *expired* when it is older than the retention. For the snapshot before a version change, that time begins
when the change is complete. ``decide`` follows these rules, which ``tests/unit/simulations/test_retention.py`` checks:

1. No snapshot is deleted before its time unless the repository holds it: its file is there with its size. No piece of
   the WAL archive is deleted before its time, even if it was uploaded, because each upload replaces the previous
   archive. The newest snapshot and the newest verified snapshot stay at any age.
2. The member comes first, also if its database grows later. A backup is only written if it leaves the free space of
   ``backup_space.Demand``. A member that is short of space deletes what rule 1 allows, without waiting for its turn.
   If that is not enough, backups pause.
3. When the cause of a shortage has gone, verified snapshots, uploads and the archive resume within two of the member's
   turns. For that, a snapshot that the repository lacks is uploaded when its room is needed, and no expired backup
   holds room that the next backup needs.
4. A wrong clock shortens nothing that can be restored, because all ages come from ``clock.Clock``.
5. The forecast is silent only if the schedule keeps running. It uses the same ``Demand``, and counts what rule 1 keeps.
6. The default schedule never uploads, and deletes only the snapshots that it has taken, and those of version changes.
   Its margin can prevent a snapshot, but never causes a deletion.

While there is room, a member keeps more than rule 1 demands: its share of the snapshots that are due within the
retention, whatever their age, and the pieces that these snapshots need. That share never keeps the snapshot of a
version change.
"""

from __future__ import annotations

import dataclasses
import enum
import itertools
import typing as t

from .._core.backup_config import BackupConfig
from .._core.backup_space import PIECE_BYTES, UNLIMITED_BYTES, Demand
from .._core.duration import DAY_SECONDS
from .._core.lineage import CLOCK_SKEW_SECONDS, History, Trace
from .._core.unrequested_snapshots import BEFORE, DEFAULT, Completion, Origin
from .._core.version import Version
from .clock import Clock
from .snapshot.files import Snapshot
from .wal_archive.pieces import Chain, Piece, index_at, pieces_before, pieces_to_replay

DEFAULT_SUFFIX = Origin(DEFAULT).suffix
_CHAIN_IDLE_SECONDS = DAY_SECONDS  # a chain without a new piece for this long has ended


class Occasion(enum.Enum):
    """When the rules are applied. A schedule's snapshots expire only at a turn, unless their room is needed."""

    BEFORE_SNAPSHOT = enum.auto()
    AFTER_SNAPSHOT = enum.auto()
    BETWEEN_TURNS = enum.auto()


@dataclasses.dataclass(frozen=True)
class Repository:
    """What the host has learned about the repository since it began to make room. Snapshots are given by path.

    :ivar listed: the snapshots that have an entry, or ``None`` before the listing.
    :ivar held: the snapshots whose file was found in an entry with its size.
    :ivar may_free_space: whether the repository is on the same file system, and has not been pruned yet.
    """

    listed: frozenset[str] | None = None
    held: frozenset[str] = frozenset()
    accepts_uploads: bool = True
    may_free_space: bool = False


@dataclasses.dataclass(frozen=True)
class Situation:
    """A backup directory with the schedule that uses it.

    :ivar own: the cluster. Without a cluster ID, no snapshot is deleted.
    :ivar snapshots: the snapshots of all clusters in the directory.
    :ivar descriptions: the descriptions whose snapshot file is missing.
    :ivar raft_indexes: by path, the applied index of each snapshot that is older than a chain of its cluster.
    :ivar sizes: by path, the bytes that the deletion of a snapshot or a piece is expected to free.
    :ivar repository: ``None`` without a repository, or if it cannot be listed.
    :ivar is_deletion_futile: whether a deletion has freed nothing, as on a file system that has snapshots of its own.
    :ivar completions: by path, the records of the snapshots whose version change is over.
    """

    config: BackupConfig
    occasion: Occasion
    clock: Clock
    own: Trace
    snapshots: tuple[Snapshot, ...]
    descriptions: tuple[Snapshot, ...] = ()
    chains: tuple[Chain, ...] = ()
    raft_indexes: t.Mapping[str, int] = dataclasses.field(default_factory=dict)
    voter_count: int = 1
    demand: Demand = dataclasses.field(default_factory=Demand)
    free_bytes: int = UNLIMITED_BYTES
    sizes: t.Mapping[str, int] = dataclasses.field(default_factory=dict)
    repository: Repository | None = None
    is_deletion_futile: bool = False
    completions: t.Mapping[str, Completion] = dataclasses.field(default_factory=dict)

    def is_old(self, snapshot: Snapshot) -> bool:
        """Return whether a snapshot was taken before the retention."""
        return self.clock.count_age_seconds(snapshot.time) > self.config.keep_seconds

    def has_expired(self, snapshot: Snapshot) -> bool:
        """Return whether the retention of a snapshot has ended."""
        start = find_retention_start(snapshot, self.completions)
        return start is not None and self.clock.count_age_seconds(start) > self.config.keep_seconds


class Action(enum.Enum):
    """What a host does next."""

    NOTHING = enum.auto()
    EXPIRE = enum.auto()  # delete what is not kept even with enough room
    DELETE_EXPIRED = enum.auto()
    DELETE_HELD = enum.auto()
    LIST_REPOSITORY = enum.auto()
    CONFIRM = enum.auto()  # look for the snapshot's file in the repository
    UPLOAD = enum.auto()
    PRUNE_REPOSITORY = enum.auto()


@dataclasses.dataclass(frozen=True)
class Decision:
    """The next action with its files. While ``is_short`` of room, the host acts, measures, and asks again."""

    action: Action = Action.NOTHING
    snapshots: tuple[Snapshot, ...] = ()
    pieces: tuple[Piece, ...] = ()
    is_short: bool = True


def decide(situation: Situation) -> Decision:
    """Return what the host does next with its backups."""
    own_ids = _find_own_ids(situation)
    of_cluster = _select_of_cluster(situation, own_ids, situation.snapshots)
    own = _select_scheduled(situation, of_cluster)
    protected = select_protected(own, situation.own.cluster_id, situation.clock)
    goals = _list_goals(situation, own)
    is_short = bool(goals) and situation.free_bytes < goals[0]

    surplus = [snapshot for snapshot in own[_count_kept(situation, own) :] if situation.is_old(snapshot)]
    # A snapshot that stays only because it is verified, or for a version change, must not hold the archive for longer.
    unheld_paths = {each.path for each in surplus if each in protected or not situation.has_expired(each)}
    holders = [snapshot for snapshot in situation.snapshots if snapshot.path not in unheld_paths]
    pieces = tuple(piece for chain in situation.chains for piece in _select_unneeded_pieces(situation, chain, holders))
    snapshots = _select_expired_of_version_changes(situation, of_cluster)
    if situation.occasion is not Occasion.BETWEEN_TURNS:
        descriptions = _select_of_cluster(situation, own_ids, situation.descriptions)
        snapshots += (
            *(each for each in surplus if each.path not in unheld_paths and each not in snapshots),
            *(each for each in descriptions if situation.is_old(each) and _may_delete(situation, each)),
        )
    if snapshots or pieces:
        return Decision(Action.EXPIRE, snapshots, pieces, is_short)
    if not is_short:
        return Decision(is_short=False)
    deletable = [each for each in reversed(own) if each not in protected and situation.sizes.get(each.path)]
    own_chains = (chain for chain in situation.chains if chain.cluster_id in own_ids)
    expired_pieces = tuple(piece for chain in own_chains for piece in _select_expired_pieces(situation, chain))
    return _make_room(situation, goals, deletable, expired_pieces)


# --- What stays ---


def is_from_default_schedule(snapshot: Snapshot) -> bool:
    """Return whether the default schedule has taken a snapshot."""
    return Origin.parse(snapshot.path).kind == DEFAULT


def find_retention_start(snapshot: Snapshot, completions: t.Mapping[str, Completion]) -> float | None:
    """Return the timestamp from which the retention of a snapshot runs, or ``None`` if it has not begun."""
    if Origin.parse(snapshot.path).kind != BEFORE:
        return snapshot.time
    return completions[snapshot.path].time if snapshot.path in completions else None


def find_minor_version(snapshot: Snapshot) -> str:
    """Return the minor version that has written a snapshot, or an empty string if it is unknown."""
    version = Version.parse_or_none(snapshot.version)
    return version.line if version else ""


def is_attempt(snapshot: Snapshot, completions: t.Mapping[str, Completion]) -> bool:
    """Return whether a snapshot precedes a version change that is unfinished or was reverted."""
    completion = completions.get(snapshot.path)
    has_succeeded = completion is not None and completion.minor_version != find_minor_version(snapshot)
    return Origin.parse(snapshot.path).kind == BEFORE and not has_succeeded


def select_earlier_attempts(
    newest: Snapshot, earlier: t.Iterable[Snapshot], completions: t.Mapping[str, Completion]
) -> list[Snapshot]:
    """Return the snapshots that the same cluster has taken before other attempts at the same step as ``newest``."""

    def identify_step(snapshot: Snapshot) -> tuple[object, ...]:
        return snapshot.cluster_id, snapshot.cluster, find_minor_version(snapshot), Origin.parse(snapshot.path)

    return [
        snapshot
        for snapshot in earlier
        if snapshot.path != newest.path and identify_step(snapshot) == identify_step(newest)
        if is_attempt(snapshot, completions)
    ]


def select_replaced_attempts(newest: Snapshot, attempts: t.Sequence[Snapshot]) -> list[Snapshot]:
    """Return the snapshots of earlier attempts that ``newest`` makes unnecessary.

    An unverified snapshot may be unusable, so the verified snapshots stay with it, or else the snapshot from before the
    first attempt. The other snapshots go, or a host that can never verify a snapshot would keep a copy of each attempt.
    """
    if newest.proven:
        return list(attempts)
    ordered = sorted(attempts, key=lambda snapshot: (snapshot.revision, snapshot.time))
    unverified = [snapshot for snapshot in ordered if not snapshot.proven]
    return unverified if len(unverified) < len(ordered) else unverified[1:]


def select_protected(newest_first: t.Sequence[Snapshot], cluster_id: str, clock: Clock) -> list[Snapshot]:
    """Return those of a cluster's snapshots that stay at any age."""
    # Snapshots of the cluster's past, or from a wrong clock that is not on record, may only seem to be the newest.
    with_id = [snapshot for snapshot in newest_first if snapshot.cluster_id == cluster_id]
    present = [snapshot for snapshot in with_id if clock.count_age_seconds(snapshot.time) >= -CLOCK_SKEW_SECONDS]
    protected: list[Snapshot] = []
    for group in (newest_first, present):
        verified = [snapshot for snapshot in group if snapshot.proven]
        furthest = sorted((each for each in verified if each.cluster_id == cluster_id), key=lambda each: -each.revision)
        protected += [*group[:1], *verified[:1], *furthest[:1]]
    return protected


def count_share(config: BackupConfig, voter_count: int = 1) -> int:
    """Return how many snapshots each of ``voter_count`` members takes within the retention, at least 1."""
    return max(config.keep_seconds // config.every_seconds // voter_count, 1) if config.every_seconds else 1


def minimum_to_keep(newest_first: t.Sequence[float], keep: float, now: float, least: int) -> int:
    """Return how many of the snapshots with these times stay: ``least``, or all but one after an unusual gap.

    The gap may be a jump of a clock that is not on record. All times are in seconds since the epoch.
    """
    gaps = [later - earlier for later, earlier in zip(newest_first, newest_first[1:])]
    usual = sorted(gaps)[(len(gaps) - 1) // 2] if gaps else 0
    longest = max(keep, 3 * usual)
    has_new_gap = any(gap > longest and now - later <= keep for later, gap in zip(newest_first, gaps))
    return max(least, len(newest_first) - 1) if has_new_gap else least


def list_expired(situation: Situation) -> list[Snapshot]:
    """Return the expired snapshots that the schedule deletes, now or after later snapshots."""
    of_cluster = _select_of_cluster(situation, _find_own_ids(situation), situation.snapshots)
    return [snapshot for snapshot in of_cluster if _may_delete(situation, snapshot) and situation.has_expired(snapshot)]


def _find_own_ids(situation: Situation) -> set[str]:
    """Return the ID of the cluster, and the IDs of its past whose backups it may delete."""
    history = History((situation.own, *(snapshot.trace for snapshot in situation.snapshots)), situation.clock.now)
    return history.prunable(situation.own.cluster_id, situation.config.keep_seconds) - {""}


def _count_kept(situation: Situation, newest_first: t.Sequence[Snapshot]) -> int:
    """Return how many of the newest snapshots stay at any age while there is room."""
    clock, share = situation.clock, count_share(situation.config, situation.voter_count)
    times = [clock.now - clock.count_age_seconds(snapshot.time) for snapshot in newest_first]
    return minimum_to_keep(times, situation.config.keep_seconds, clock.now, share)


def _may_delete(situation: Situation, snapshot: Snapshot) -> bool:
    """Return whether the schedule may ever delete a snapshot of its cluster."""
    return bool(Origin.parse(snapshot.path).kind) or not situation.config.is_default


def _select_scheduled(situation: Situation, of_cluster: t.Iterable[Snapshot]) -> list[Snapshot]:
    """Return the snapshots that count as the schedule's. Only the default schedule leaves some out."""
    return [each for each in of_cluster if is_from_default_schedule(each) or not situation.config.is_default]


def _select_expired_of_version_changes(situation: Situation, of_cluster: t.Sequence[Snapshot]) -> tuple[Snapshot, ...]:
    """Return the expired snapshots of version changes, except for the snapshots that stay at any age."""
    expired = [each for each in of_cluster if Origin.parse(each.path).target and situation.has_expired(each)]
    protected = select_protected(of_cluster, situation.own.cluster_id, situation.clock) if expired else []
    return tuple(snapshot for snapshot in expired if snapshot not in protected)


def _select_of_cluster(
    situation: Situation, own_ids: t.Container[str], snapshots: t.Iterable[Snapshot]
) -> list[Snapshot]:
    """Return the cluster's snapshots, newest first, including those from before a rename.

    Another cluster name is still in use if it has a snapshot within the retention. It belongs to a cluster that was
    cloned with its IDs.
    """
    used_names = {
        snapshot.cluster
        for snapshot in situation.snapshots
        if snapshot.cluster != situation.config.cluster and snapshot.trace.cluster_id in own_ids
        if not situation.is_old(snapshot)
    }
    own = (
        snapshot
        for snapshot in snapshots
        if next(iter(snapshot.ids), "") in own_ids and snapshot.cluster not in used_names
    )
    return sorted(own, key=lambda snapshot: situation.clock.count_age_seconds(snapshot.time))


def _select_expired_pieces(situation: Situation, chain: Chain) -> tuple[Piece, ...]:
    """Return the pieces that neither the retention needs, nor the cluster's last snapshot before the retention."""
    seconds = situation.config.keep_seconds + situation.config.every_seconds
    of_member = (
        each for each in situation.chains if (each.member_id, each.cluster_id) == (chain.member_id, chain.cluster_id)
    )
    later = sorted(
        (each.pieces[0] for each in of_member if each.pieces[0].last > chain.pieces[-1].last),
        key=lambda piece: piece.last,
    )
    ages = situation.clock.count_ages_in_order([piece.until for piece in (*chain.pieces, *later)])[: len(chain.pieces)]
    count = next((position for position, age in enumerate(ages) if age <= seconds), None)
    if count is None:
        return chain.pieces
    return pieces_before(chain, chain.pieces[count - 1].last) if count else ()


def _select_unneeded_pieces(situation: Situation, chain: Chain, holders: t.Sequence[Snapshot]) -> tuple[Piece, ...]:
    """Return the expired pieces that no replay on any of the snapshots in ``holders`` needs."""
    expired, count_age_seconds = _select_expired_pieces(situation, chain), situation.clock.count_age_seconds
    if not expired or (chain.is_whole and count_age_seconds(chain.pieces[0].until) < _CHAIN_IDLE_SECONDS):
        return ()
    indexes = _find_lowest_base_indexes(situation, chain, holders)
    if indexes:
        return expired[: min(len(pieces_before(chain, index)) for index in indexes)]
    # A chain that still grows may be waiting for its first snapshot.
    return () if count_age_seconds(chain.pieces[-1].until) < _CHAIN_IDLE_SECONDS else expired


def _find_lowest_base_indexes(situation: Situation, chain: Chain, snapshots: t.Iterable[Snapshot]) -> list[int]:
    """Return the raft indexes of the chain's oldest base snapshot, and of its base with the lowest revision.

    These differ if a clock was behind.
    """

    def find_index(snapshot: Snapshot) -> int:
        index = index_at(chain.pieces, snapshot.time)
        return situation.raft_indexes.get(snapshot.path, -1) if index is None else index

    earlier = [
        each for each in snapshots if each.cluster_id == chain.cluster_id and each.time <= chain.pieces[-1].until
    ]
    indexes: list[int] = []
    for ordered in (
        sorted(earlier, key=lambda snapshot: snapshot.time),
        sorted((snapshot for snapshot in earlier if snapshot.revision), key=lambda snapshot: snapshot.revision),
    ):
        indexes += itertools.islice(
            (each for each in map(find_index, ordered) if pieces_to_replay(chain.pieces, each)), 1
        )
    return indexes


# --- Making room ---


def _list_goals(situation: Situation, own: t.Sequence[Snapshot]) -> list[int]:
    """Return the amounts of free bytes that are worth a deletion, the largest first."""
    demand = situation.demand
    for_any_restore = demand.count_restore_bytes(max((snapshot.size for snapshot in own), default=0))
    goals: set[int] = set()
    if situation.occasion is Occasion.BEFORE_SNAPSHOT:
        needs = dataclasses.replace(demand, margin_bytes=0).snapshot_needs
        goals = {*needs, max(needs.unverified, demand.database_bytes + for_any_restore)}
    elif situation.occasion is Occasion.BETWEEN_TURNS:
        # With room for one more piece, the archive does not have to wait for the next deletion.
        ahead_bytes = PIECE_BYTES if demand.archives_wal else 0
        goals = {demand.idle_bytes, max(demand.idle_bytes + ahead_bytes, for_any_restore)}
    return sorted(goals - {UNLIMITED_BYTES}, reverse=True)


def _make_room(
    situation: Situation, goals: t.Sequence[int], oldest_first: t.Sequence[Snapshot], pieces: tuple[Piece, ...]
) -> Decision:
    """Return the next step toward the largest goal that can be reached.

    :param oldest_first: the snapshots that are not protected.
    :param pieces: the expired pieces that a snapshot still needs. They go last, because the points in time up to the
        next snapshot are lost with them.
    """
    repository = situation.repository
    if repository is not None and repository.may_free_space:
        return Decision(Action.PRUNE_REPOSITORY)
    expired = [snapshot for snapshot in oldest_first if situation.has_expired(snapshot)]
    storable = _select_storable(situation, [each for each in oldest_first if not situation.has_expired(each)])
    free_bytes = situation.free_bytes
    expired_bytes = sum(situation.sizes[snapshot.path] for snapshot in expired)
    other_paths = (*(snapshot.path for snapshot in storable), *(piece.path for piece in pieces))
    reachable_bytes = free_bytes + expired_bytes + sum(situation.sizes.get(path, 0) for path in other_paths)
    # For the member's own space, any deletion is better than none.
    goal_bytes = next((goal for goal in goals if goal <= reachable_bytes), situation.demand.reserved_bytes)
    if free_bytes >= goal_bytes:
        return Decision()
    if repository is not None and repository.listed is None and storable and free_bytes + expired_bytes < goal_bytes:
        return Decision(Action.LIST_REPOSITORY)
    if expired:
        return Decision(Action.DELETE_EXPIRED, (expired[0],))
    if repository is not None and storable:
        return Decision(_choose_action(repository, storable[0]), (storable[0],))
    return Decision(Action.DELETE_EXPIRED, pieces=pieces) if pieces else Decision()


def _select_storable(situation: Situation, unexpired: t.Sequence[Snapshot]) -> list[Snapshot]:
    """Return the snapshots that the repository may hold or accept, beginning with those that need no upload."""
    repository = situation.repository
    if repository is None or situation.config.is_default or situation.is_deletion_futile:
        return []
    listed = repository.listed or frozenset()
    missing = [snapshot for snapshot in unexpired if snapshot.path not in listed and repository.accepts_uploads]
    return [*(snapshot for snapshot in unexpired if snapshot.path in listed), *missing]


def _choose_action(repository: Repository, snapshot: Snapshot) -> Action:
    """Return the next step toward the deletion of an unexpired snapshot."""
    if snapshot.path in repository.held:
        return Action.DELETE_HELD
    return Action.CONFIRM if snapshot.path in (repository.listed or ()) else Action.UPLOAD
