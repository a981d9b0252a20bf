# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates one member's backup disk, repository and clock, for the product's rules of retention and its forecast.

The world knows the real time of every backup, and fails at the first deletion that breaks a rule.
"""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._backup.clock import Clock, Reading
from ansible_collections.quorum.etcd.plugins.module_utils._backup.retention import (
    DEFAULT_SUFFIX,
    Action,
    Decision,
    Occasion,
    Repository,
    Situation,
    is_from_default_schedule,
    select_protected,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.enforcement import apply_rules
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    Piece,
    format_timestamp,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import (
    ArchiveUsage,
    BackupUsage,
    KeptSnapshot,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_space import (
    PIECE_BYTES,
    Demand,
    count_margin_bytes,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Trace
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.backup_space import Forecast, ScheduledHost

MIB, HOUR, DAY = 1 << 20, 3600, 86400
START = 1_800_057_600
CLUSTER_ID = "c1"
PIECE_SIZE = 4 * MIB
WAL_RESERVE_BYTES = 80 * MIB  # a member that has all of its WAL files
STEPS_PER_PERIOD = 2  # each step writes one piece


@dataclasses.dataclass
class Store:
    """A repository. ``sizes`` has the stored size of each snapshot, which a failed upload leaves too small."""

    sizes: dict[str, int] = dataclasses.field(default_factory=dict)
    is_listable: bool = True
    is_writable: bool = True


@dataclasses.dataclass
class World:
    """A host, which is also the ``enforcement.Host`` of its rules.

    :ivar capacity_bytes: the space for backups, foreign files, and growth of the database.
    :ivar born: the real time of each backup, by path.
    :ivar verified_at: the real time of the last verified snapshot. ``stored_at`` and ``archived_at`` are similar.
    """

    config: BackupConfig
    voter_count: int
    database_bytes: int
    capacity_bytes: int = 1 << 50
    store: Store | None = None
    foreign_bytes: int = 0
    clock_error_seconds: int = 0
    can_verify: bool = True
    now: int = START
    verified_at: int = 0
    stored_at: int = 0
    archived_at: int = 0

    def __post_init__(self) -> None:
        self.snapshots: list[Snapshot] = []
        self.chains: list[list[Piece]] = []
        self.born: dict[str, int] = {}
        self.step_count = 0
        self._booted_at = self.now
        self._clock = Clock.begin(self._read_clocks())
        self._has_gap = True

    # The schedule

    @property
    def step_seconds(self) -> int:
        return self.config.every_seconds // STEPS_PER_PERIOD

    @property
    def turn_seconds(self) -> int:
        return self.config.every_seconds * self.voter_count

    @property
    def demand(self) -> Demand:
        return Demand(
            self.database_bytes,
            WAL_RESERVE_BYTES + self.database_bytes,
            holds_data=True,
            archives_wal=bool(self.config.log_every_seconds),
            margin_bytes=count_margin_bytes(self.capacity_bytes) if self.config.is_default else 0,
            is_only_voter=self.voter_count == 1,
        )

    def step(self) -> None:
        """Let the archiver write a piece, and the timer fire if a period begins."""
        self.step_count += 1
        self.now += self.step_seconds
        if self.config.log_every_seconds or not self.step_count % STEPS_PER_PERIOD:
            self._apply(Occasion.BETWEEN_TURNS)
            self._check_that_the_member_comes_first()
        if self.config.log_every_seconds:
            self._archive()
        if not self.step_count % (STEPS_PER_PERIOD * self.voter_count):
            self._take_turn()

    def reboot(self, down_seconds: int) -> None:
        self.now += down_seconds
        self._booted_at, self._has_gap = self.now, True

    def add_snapshot(self, suffix: str, *, is_verified: bool = True) -> Snapshot:
        shown = self._read_clocks().now + len(self.born) / 1e4  # no two snapshots have the same date
        path = f"/{len(self.born)}/etcd-{format_timestamp(shown)}-n1{suffix}.db"
        revision = self._raft_index
        snapshot = Snapshot(
            path, "etcd", CLUSTER_ID, "n1", "", revision, shown, self.database_bytes, proven=is_verified
        )
        self.snapshots.append(snapshot)
        self.born[path] = self.now
        return snapshot

    @property
    def _raft_index(self) -> int:
        return 100 * self.step_count + 100

    def _read_clocks(self) -> Reading:
        return Reading(self.now + self.clock_error_seconds, self.now - self._booted_at, str(self._booted_at))

    def _continue_clock(self) -> Clock:
        return self._clock.advance(self._read_clocks(), self.config.every_seconds)

    def _archive(self) -> None:
        """Write a piece with a raft snapshot. After a gap, a new chain begins, and needs a base snapshot."""
        if self.measure_free_bytes() < self.demand.count_piece_bytes():
            self._has_gap = True
            return
        if self._has_gap or not self.chains:
            self.chains.append([])
        chain, path = self.chains[-1], f"/{len(self.born)}.gz"
        number = chain[-1].number + 1 if chain else 0
        chain.append(Piece(path, number, self._read_clocks().now, self._raft_index, self._raft_index))
        self.born[path], self.archived_at, self._has_gap = self.now, self.now, False
        self._check_free_space()
        if all(snapshot.revision < chain[0].last for snapshot in self.snapshots):
            self._take_turn()

    def _take_turn(self) -> None:
        self._apply(Occasion.BEFORE_SNAPSHOT)
        needs, free_bytes = self.demand.snapshot_needs, self.measure_free_bytes()
        if free_bytes < needs.unverified:
            return
        is_verified = self.can_verify and free_bytes >= needs.verified
        snapshot = self.add_snapshot(DEFAULT_SUFFIX if self.config.is_default else "", is_verified=is_verified)
        self._check_free_space()
        self.verified_at = self.now if is_verified else self.verified_at
        self._apply(Occasion.AFTER_SNAPSHOT)
        if self.store is not None and not self.config.is_default and self.upload(snapshot):
            self.stored_at = self.now

    def _apply(self, occasion: Occasion) -> None:
        self._clock = self._continue_clock().pin([snapshot.time for snapshot in self.snapshots])
        situation = Situation(
            self.config,
            occasion,
            self._clock,
            Trace(Identity((CLUSTER_ID,))),
            tuple(reversed(self.snapshots)),
            chains=tuple(Chain("1f", CLUSTER_ID, tuple(pieces)) for pieces in self.chains),
            raft_indexes={snapshot.path: snapshot.revision for snapshot in self.snapshots},
            voter_count=self.voter_count,
            demand=self.demand,
            free_bytes=self.measure_free_bytes(),
            repository=Repository() if self.store is not None else None,
        )
        apply_rules(situation, self)

    # The forecast

    def forecast(self) -> Forecast:
        """Return the forecast from what an observation of the host would show."""
        clock = self._continue_clock()
        newest_first = sorted(self.snapshots, key=lambda snapshot: clock.count_age_seconds(snapshot.time))
        protected = select_protected(self._select_own(newest_first), CLUSTER_ID, clock)
        kept = tuple(
            KeptSnapshot(
                each.path,
                round(clock.count_age_seconds(each.time)),
                each.size,
                each in protected,
                is_from_default_schedule(each),
            )
            for each in newest_first
        )
        piece_count = sum(map(len, self.chains))
        hourly_bytes = -(-PIECE_SIZE * HOUR // self.step_seconds)
        oldest_seconds = max(
            (clock.count_age_seconds(piece.until) for chain in self.chains for piece in chain), default=0
        )
        span_seconds = min(oldest_seconds, (piece_count - 1) * self.step_seconds)
        archive = ArchiveUsage(piece_count * PIECE_SIZE, span_seconds, hourly_bytes)
        usage = BackupUsage(sum(each.size_bytes for each in kept), archive=archive, snapshots=kept)
        config, has_repository = self.config, self.store is not None and not self.config.is_default
        host = ScheduledHost(
            "n1",
            t.cast("ObservedHost", None),
            config.every_seconds,
            config.keep_seconds,
            bool(config.log_every_seconds),
            has_repository,
            config.is_default,
        )
        # A real piece covers a minute. These pieces cover hours, so the few that precede the retention matter.
        working_bytes = self.demand.snapshot_needs.verified + (3 * PIECE_SIZE if host.archives_wal else 0)
        return Forecast(
            host, "/", self.measure_free_bytes(), self.database_bytes, self.turn_seconds, working_bytes, usage
        )

    def count_missing_bytes(self) -> int:
        """Return how much space the forecast misses. The forecast is silent unless that is positive."""
        forecast = self.forecast()
        needed_bytes = forecast.count_needed_bytes(
            self.config.keep_seconds, has_repository=forecast.host.has_repository
        )
        return needed_bytes - forecast.available_bytes

    # The host of the rules

    def lock(self) -> t.ContextManager[None]:
        return contextlib.nullcontext()

    def measure_free_bytes(self) -> int:
        backup_bytes = sum(snapshot.size for snapshot in self.snapshots) + PIECE_SIZE * sum(map(len, self.chains))
        return self.capacity_bytes - self.foreign_bytes - self.database_bytes - backup_bytes

    def measure_files(self, paths: t.Iterable[str]) -> dict[str, int]:
        return {**dict.fromkeys(paths, PIECE_SIZE), **{snapshot.path: snapshot.size for snapshot in self.snapshots}}

    def delete(self, decision: Decision) -> bool:
        for snapshot in decision.snapshots:
            self._check_deletion(snapshot, decision)
            self.snapshots.remove(snapshot)
        for piece in decision.pieces:
            assert self._has_expired(piece.path), "rule 1: a piece is deleted before its time"
            chain = next(chain for chain in self.chains if chain[0] == piece)
            self._has_gap |= chain is self.chains[-1] and len(chain) == 1
            del chain[0]
            self.chains = list(filter(None, self.chains))
        return True

    def list_stored(self, snapshots: t.Sequence[Snapshot]) -> frozenset[str] | None:
        assert self.store is not None
        listed = frozenset(snapshot.path for snapshot in snapshots if snapshot.path in self.store.sizes)
        return listed if self.store.is_listable else None

    def is_held(self, snapshot: Snapshot) -> bool:
        return self.store is not None and self.store.sizes.get(snapshot.path) == snapshot.size

    def upload(self, snapshot: Snapshot) -> bool:
        assert self.store is not None
        assert not self.config.is_default, "rule 6: the default schedule uploads"
        has_succeeded = self.store.is_listable and self.store.is_writable
        self.store.sizes[snapshot.path] = snapshot.size if has_succeeded else 0
        return has_succeeded

    def prune_repository(self, situation: Situation) -> None:
        raise AssertionError(f"the repository is not on the disk of {situation.config.cluster}")

    # The rules

    def _has_expired(self, path: str) -> bool:
        return self.now - self.born[path] >= self.config.keep_seconds

    def _select_own(self, snapshots: t.Sequence[Snapshot]) -> list[Snapshot]:
        return [each for each in snapshots if DEFAULT_SUFFIX in each.path or not self.config.is_default]

    def _check_deletion(self, snapshot: Snapshot, decision: Decision) -> None:
        own = self._select_own(self.snapshots)
        assert snapshot in own, "rule 6: the default schedule deletes the user's snapshot"
        assert self._has_expired(snapshot.path) or self.is_held(snapshot), "rules 1 and 4: deleted before its time"
        assert snapshot.revision < own[-1].revision or own[-1] is not snapshot, "rule 1: the newest snapshot is deleted"
        verified = [each for each in own if each.proven]
        assert verified[-1:] != [snapshot], "rule 1: the newest verified snapshot is deleted"
        if decision.action is not Action.EXPIRE:
            needed_bytes = dataclasses.replace(self.demand, margin_bytes=0).snapshot_needs.verified
            largest_bytes = self.database_bytes + self.demand.count_restore_bytes(max(each.size for each in own))
            assert self.measure_free_bytes() < max(needed_bytes, largest_bytes) + PIECE_BYTES, (
                "rule 6: deleted without a shortage"
            )

    def _check_free_space(self) -> None:
        demand, free_bytes = self.demand, self.measure_free_bytes() - self.demand.margin_bytes
        assert free_bytes >= demand.reserved_bytes, "rule 2: a backup takes the member's space"
        assert free_bytes >= demand.count_restore_bytes(self.database_bytes), "rule 2: no room for a restore"

    def _check_that_the_member_comes_first(self) -> None:
        if self.measure_free_bytes() >= self.demand.reserved_bytes:
            return
        store, own = self.store, self._select_own(self.snapshots)
        is_usable = store is not None and store.is_listable and not self.config.is_default
        deletable = [
            each
            for each in own
            if (is_usable and store is not None and (store.is_writable or self.is_held(each)))
            or (
                self._has_expired(each.path)
                and len(self._clock.spans) == 1
                and self.now - self.born[each.path] > self.config.keep_seconds + 1
            )
        ]
        # After a wrong clock, it is not certain which snapshots are the newest.
        limit = 2 if len(self._clock.spans) == 1 else 5
        assert len(deletable) <= limit, "rule 2: the member is short of space, and deletable snapshots stay"
