# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulate the backups that production and its drills store in one repository, with only the pure model of history.

The world knows which cluster is production and when it served. The model only gets the stored traces.
"""

from __future__ import annotations

import dataclasses
import itertools
import random

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT, Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import (
    STEP,
    History,
    Restore,
    Trace,
    WantedCluster,
)

HOUR, DAY = 3600.0, 86400.0
NAMES = ("etcd1",)
PRODUCTION_KEEP_SECONDS = 30 * DAY
COPY_KEEP_SECONDS = HOUR


@dataclasses.dataclass
class Cluster:
    """A running cluster, with what its data directory records."""

    ids: tuple[str, ...]
    address: str
    branches: tuple[str, ...] = ()

    @property
    def identity(self) -> Identity:
        return Identity(self.ids, (self.address,), NAMES)

    def wanted(self, *, seeks_original: bool = False) -> WantedCluster:
        return WantedCluster(self.ids, (self.address,), NAMES, self.branches, seeks_original=seeks_original)


class World:
    """Production, its copies, and their repository."""

    STEPS = (
        *("wait", "restore_in_place", "replace_members", "fail_over", "lose_all_machines"),
        *("drill", "refresh_copy", "restore_copy_in_place", "end_drill"),
    )

    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)
        self._addresses = (f"10.0.0.{number}:2380" for number in itertools.count(1))
        self.now = 1e9
        self.production = Cluster((self._random_id(),), next(self._addresses))
        self.copies: list[Cluster] = []
        self.repository: list[Trace] = []
        self.steps: list[str] = []
        self._lost_side: Cluster | None = None
        self._served_since = {self.production.ids[0]: 0.0}
        self._old_addresses: list[str] = []
        self._has_undeclared_restore = False
        self._pass(HOUR)

    def take_step(self) -> None:
        """Take a random step, let every cluster make backups, and check the history."""
        self.steps.append(self._random.choice(self.STEPS))
        getattr(self, self.steps[-1])()
        self._pass(self._random.choice((120.0, HOUR, 2 * DAY)))
        self._check_production()

    # --- Steps ---

    def wait(self) -> None:
        self._lost_side = None  # fencing has stopped it
        self._pass(self._random.choice((DAY, 40 * DAY)))
        self._pass(DAY)

    def restore_in_place(self) -> None:
        self._become_production(self._restore(self.production, self.production.ids[0], self.production.address))

    def replace_members(self) -> None:
        """Move production to a new member, whose data has no record of earlier restores."""
        self._old_addresses.append(self.production.address)
        self.production = Cluster(self.production.ids[:1], next(self._addresses))

    def fail_over(self) -> None:
        """Fail over, while the lost side may go on making backups."""
        lost = self.production
        self._become_production(self._restore(lost, lost.ids[0], next(self._addresses)))
        self._lost_side = self._random.choice((lost, None))

    def lose_all_machines(self) -> None:
        self._lost_side = None
        self.now += 600.0
        address = self._random.choice((self.production.address, next(self._addresses)))
        source_id = self._choose_production(WantedCluster((), (address,), NAMES))
        declared = self._random.choice(("", REPLACEMENT))
        self._become_production(self._restore(None, source_id, address, declared))
        self._has_undeclared_restore |= not declared

    def drill(self) -> None:
        """Restore production on spare machines, at a former member's address, or at its own in another network."""
        address = self._random.choice((next(self._addresses), self.production.address, *self._old_addresses))
        declared = self._random.choice(("", COPY))
        source_id = self._choose_production(WantedCluster((), (address,), NAMES, seeks_original=declared == COPY))
        self.copies.append(self._restore(None, source_id, address, declared))
        self._has_undeclared_restore |= not declared

    def refresh_copy(self) -> None:
        if self.copies:
            old = self.copies.pop(0)
            self.copies.append(self._restore(old, self.production.ids[0], old.address, COPY))

    def restore_copy_in_place(self) -> None:
        if self.copies:
            old = self.copies.pop(0)
            assert self._history(old).choose(old.wanted()) == [old.ids[0]], "a copy restores its own backups"
            self.copies.append(self._restore(old, old.ids[0], old.address))

    def end_drill(self) -> None:
        self.copies = self.copies[1:]

    # --- Checks ---

    def _check_production(self) -> None:
        history = self._history(self.production)
        assert history.choose(self.production.wanted()) == [self.production.ids[0]]
        periods = history.own_periods(self.production.ids[0])
        assert periods.keys() <= self._served_since.keys(), "no copy is part of production's past"
        for trace in self.repository:
            served = max((since, each) for each, since in self._served_since.items() if since <= trace.last)[1]
            if trace.cluster_id in periods and trace.last < periods[trace.cluster_id]:
                assert trace.cluster_id == served, "a time is restored from the cluster that served then"

    def _choose_production(self, wanted: WantedCluster) -> str:
        """Choose production's backups, as an operator who knows its ID if the model asks."""
        history, current_id = History(self.repository, self.now), self.production.ids[0]
        chosen = history.choose(wanted)
        if self._has_undeclared_restore and self._is_address_of_unlinked_copy(history, wanted):
            return current_id  # a documented limit: the operator has to name the ID without being asked
        assert current_id in chosen, "production is chosen or offered"
        if len(chosen) > 1:
            assert self._has_undeclared_restore or self._has_unclear_copy(history, wanted), (
                "nothing else is a reason to ask"
            )
            assert history.choose(WantedCluster((current_id,))) == [current_id], "the answer ends the question"
        return current_id

    def _is_address_of_unlinked_copy(self, history: History, wanted: WantedCluster) -> bool:
        """Return whether the wanted address is only in backups that no record links to production any more."""
        users = {trace.cluster_id for trace in self.repository if trace.identity.addresses == wanted.addresses}
        return bool(users) and users.isdisjoint(history.family(self.production.ids[:1]))

    def _has_unclear_copy(self, history: History, wanted: WantedCluster) -> bool:
        """Return whether a copy has used the wanted address, or all records that link it to production have expired."""
        copies = [trace for trace in self.repository if trace.cluster_id not in self._served_since]
        family = history.family(self.production.ids[:1])
        return any(trace.identity.addresses == wanted.addresses or trace.cluster_id not in family for trace in copies)

    # --- What clusters do ---

    def _restore(self, overwritten: Cluster | None, source_id: str, address: str, declared: str = "") -> Cluster:
        """Return the restored cluster. Only a replacement gets an ID that follows its parent's, as in the planner."""
        source = History(self.repository, self.now).summarize(source_id)
        hosts = Trace(overwritten.identity, overwritten.branches) if overwritten else Trace(Identity())
        new_id = self._random_id()
        if declared == REPLACEMENT or (overwritten and not declared):
            new_id = format((int(hosts.cluster_id or source_id, 16) + STEP) % (1 << 64), "x")
        self.now += 30.0
        restore = Restore(declared, hosts, cluster_id=new_id, time=self.now)
        assert not restore.overwrites_original(source)
        former_ids, branches = restore.build_lineage(source, Position(source_id))
        return Cluster((new_id, *former_ids), address, branches)

    def _become_production(self, cluster: Cluster) -> None:
        self.production = cluster
        self._served_since[cluster.ids[0]] = self.now

    def _pass(self, seconds: float) -> None:
        """Let time pass, with a round of backups at its start and at its end. Copies always prune first."""
        for step in (10.0, seconds):
            self.now += step
            for copy in self.copies:
                removed = self._back_up(copy, COPY_KEEP_SECONDS)
                assert removed.isdisjoint(self._served_since), "a copy prunes no backup of production"
            if self._lost_side is not None:
                assert self.production.ids[0] not in self._back_up(self._lost_side, PRODUCTION_KEEP_SECONDS)
            self.now += 1.0
            removed = self._back_up(self.production, PRODUCTION_KEEP_SECONDS)
            assert removed <= self._served_since.keys(), "production prunes no backup of a copy"

    def _back_up(self, cluster: Cluster, keep_seconds: float) -> set[str]:
        """Store a backup, prune the expired backups, and return the IDs of the clusters that have lost backups."""
        self.repository.append(Trace(cluster.identity, cluster.branches, self.now, self.now))
        own_ids = History(self.repository, self.now).prunable(cluster.ids[0], keep_seconds)
        expired = [
            each for each in self.repository if each.cluster_id in own_ids and self.now - each.last > keep_seconds
        ]
        self.repository = [each for each in self.repository if each not in expired]
        return {each.cluster_id for each in expired}

    def _history(self, cluster: Cluster) -> History:
        return History([*self.repository, *cluster.wanted().traces], self.now)

    def _random_id(self) -> str:
        return format(self._random.getrandbits(64), "x")
