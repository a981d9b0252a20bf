# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Model the history of clusters: which cluster was restored from which, and which state is newer.

Every restore and failover creates a cluster with a new ID, so the IDs form a tree, like the timelines of PostgreSQL.
A ``Branch`` records one edge of that tree. Each restored cluster keeps its branches with its data and its backups, and
``History`` joins whatever records a caller can see. Restores, pruning, the key history and the status all ask
``History`` which backups belong to a cluster. Fencing only sees the IDs of other servers, so a restore that replaces a
cluster also encodes this fact in the new ID.

This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import functools
import hashlib
import itertools
import math
import typing as t

from .branches import CLUSTER_ID, COPY, REPLACEMENT, UNKNOWN, Branch, Position, parse_branches
from .duration import DAY_SECONDS
from .identity import Identity

CLOCK_SKEW_SECONDS = 60.0

_MAX_RECORDED_BRANCHES = 32  # each branch is a tag of every backup in a restic repository
_DECISIVE_LEAD_SECONDS = DAY_SECONDS / 2  # a shorter lead in backups does not show which cluster is in use
_ABANDONED_SECONDS = 30 * DAY_SECONDS  # a cluster without a backup for this long counts as gone

_ID_COUNT = 1 << 64
STEP = 1 << 46
"""The width of the range in which a restore places the new ID. A restore tries 262,144 tokens on average."""
# A restore advances the ID by two steps at most. One unrelated ID in 8,192 looks like a successor by chance.
_RELATED_STEPS = 32
_COARSE_STEP_DIVISOR = 256

T = t.TypeVar("T")


# --- Records ---


@dataclasses.dataclass(frozen=True)
class Trace:
    """What backups or a data directory show about the cluster with the first ID of ``identity``.

    :ivar first: the earliest time at which the cluster is known to have existed, in seconds since the epoch.
    :ivar last: the time of the newest backup, or 0 if the trace is not from a backup.
    :ivar revision: the revision of the newest backup, or 0 if it is unknown.
    :ivar name: the cluster's name.
    """

    identity: Identity
    branches: t.Tuple[str, ...] = ()
    first: float = 0.0
    last: float = 0.0
    revision: int = 0
    name: str = ""

    @property
    def cluster_id(self) -> str:
        """The cluster's ID, or an empty string if it is unknown."""
        return next(iter(self.identity.ids), "")


@dataclasses.dataclass(frozen=True)
class WantedCluster(Identity):
    """The cluster whose backups are searched. IDs without addresses and members mean that the user has named it.

    :ivar is_recorded: whether the IDs come from a record on the controller, because the hosts have no data.
    :ivar seeks_original: whether the original is wanted in place of a copy, because a copy is being restored.
    """

    branches: t.Tuple[str, ...] = ()
    is_recorded: bool = False
    seeks_original: bool = False

    @property
    def is_named(self) -> bool:
        """Whether the user has chosen the cluster by its ID."""
        return bool(self.ids) and not self.addresses and not self.members

    @property
    def traces(self) -> list[Trace]:
        """What the hosts' data adds to a history."""
        return [Trace(Identity(self.ids), self.branches)] if self.ids and not self.is_recorded else []


# --- The tree ---


class History:
    """The tree of clusters that some traces show.

    A branch *supersedes* its parent if the parent has made no backup since the branch, unless the branch is a declared
    copy. A parent that goes on making backups is still in use, so the other cluster is only a copy of it.

    :param now: the current time in seconds since the epoch. Backups dated in the future prove nothing.
    """

    def __init__(self, traces: t.Iterable[Trace], now: float = math.inf) -> None:
        self._now = now
        self._traces: dict[str, list[Trace]] = {}
        for trace in traces:
            self._traces.setdefault(trace.cluster_id, []).append(trace)
        everything = [trace for own in self._traces.values() for trace in own]
        self._listed_ids = {
            cluster_id: {listed for trace in own for listed in trace.identity.ids} - {cluster_id}
            for cluster_id, own in self._traces.items()
        }
        self._last_backups = {
            cluster_id: max((trace.last for trace in own if not is_in_future(trace.last, now)), default=0.0)
            for cluster_id, own in self._traces.items()
        }
        # Each host dates a branch by itself. The parent has served until the last host had the new data.
        recorded = parse_branches(sorted({text for trace in everything for text in trace.branches}))
        recorded.sort(key=lambda branch: branch.time)
        self._recorded = list({(branch.cluster_id, branch.parent_id): branch for branch in recorded}.values())
        self._branches = self._recorded  # _infer_branches follows the recorded branches
        self._branches = [*self._recorded, *self._infer_branches()]

    def _infer_branches(self) -> list[Branch]:
        """Return branches for the previous IDs that no branch explains, because earlier releases only listed IDs."""
        inferred = []
        for cluster_id, listed in self._listed_ids.items():
            explained = self.ancestors(cluster_id)
            for other in listed:
                explained |= self.ancestors(other) | self._listed_ids.get(other, set())
            began = min(filter(None, (trace.first for trace in self._traces[cluster_id])), default=math.inf)
            inferred += [
                Branch(cluster_id, parent_id, UNKNOWN, began + CLOCK_SKEW_SECONDS)
                for parent_id in sorted(listed - explained)
            ]
        return inferred

    def ancestors(self, cluster_id: str) -> set[str]:
        """Return the clusters that a cluster descends from, through branches of any kind."""
        return _find_reachable(
            [cluster_id], lambda child: [branch.parent_id for branch in self._branches_to(child)]
        ) - {cluster_id}

    def family(self, cluster_ids: t.Iterable[str]) -> set[str]:
        """Return these clusters, and all clusters that branches of any kind connect with them."""

        def neighbours(cluster_id: str) -> list[str]:
            parents = [branch.parent_id for branch in self._branches_to(cluster_id)]
            return [*parents, *(branch.cluster_id for branch in self._branches_from(cluster_id))]

        return _find_reachable(cluster_ids, neighbours)

    def is_newer(self, cluster_id: str, other_id: str) -> bool | None:
        """Return whether a cluster descends from, or has fenced, another cluster. ``None`` means they have no order."""
        for newer, older in ((cluster_id, other_id), (other_id, cluster_id)):
            if older in self.ancestors(newer):
                return newer == cluster_id
        for newer, older in ((cluster_id, other_id), (other_id, cluster_id)):
            if has_successor_id(older, newer):
                return newer == cluster_id
        return None

    def newest_first(self, times: t.Mapping[str, float]) -> list[str]:
        """Sort clusters by ``is_newer``. The given time of each cluster only decides where that has no answer."""
        remaining = sorted(times, key=lambda cluster_id: times[cluster_id], reverse=True)
        ordered = []
        while remaining:
            newest = (each for each in remaining if not any(self.is_newer(other, each) for other in remaining))
            ordered.append(next(newest, remaining[0]))
            remaining.remove(ordered[-1])
        return ordered

    def own_periods(self, cluster_id: str) -> dict[str, float]:
        """Return the clusters whose backups belong to a cluster, newest first, with the time until which they do.

        These are the cluster itself and its past. What an earlier cluster has archived after that time is not part of
        this history: it comes from a lost data center, from a host that missed a restore, or from a copy's original.
        """

        def previous(child: str) -> list[str]:
            superseded = [branch.parent_id for branch in self._branches_to(child) if self._supersedes(branch)]
            return [*self._listed_ids.get(child, ()), *superseded]

        own = _find_reachable([cluster_id], previous)
        periods = {}
        for each in self.newest_first({each: self._last_backup(each) for each in sorted(own)}):
            ends = [self._end_of_parent(branch) for branch in self._branches_from(each) if branch.cluster_id in own]
            periods[each] = math.inf if each == cluster_id else max(ends, default=math.inf)
        return periods

    def _end_of_parent(self, branch: Branch) -> float:
        """Return the time until which the parent's backups belong to the history of the restored cluster."""
        replaced = [other.parent_id for other in self._branches_to(branch.cluster_id) if other.kind == REPLACEMENT]
        if branch.kind == REPLACEMENT or not replaced:
            return branch.time
        hosts_past = _find_reachable(replaced, self.ancestors) - {branch.parent_id} - self.ancestors(branch.parent_id)
        starts = [trace.first for each in hosts_past for trace in self._traces.get(each, ()) if trace.last]
        return min([branch.time, *starts])

    def prunable(self, cluster_id: str, keep_seconds: float) -> set[str]:
        """Return the clusters whose expired backups a cluster may delete: itself, and its past if that is surely gone.

        A cluster that seems to be replaced gets some time to make another backup, which shows that it is still in use.
        """

        def is_gone(branch: Branch) -> bool:
            is_abandoned = self._now - self._last_backup(branch.parent_id) > max(keep_seconds, _ABANDONED_SECONDS)
            if branch.kind == REPLACEMENT and not self._is_outlived(branch):
                return self._now - branch.time > min(keep_seconds, DAY_SECONDS)
            if branch.kind == REPLACEMENT:
                return is_abandoned
            rivals = self._heads(branch.parent_id) - self._heads(branch.cluster_id)
            return is_abandoned and self._supersedes(branch) and not rivals

        return _find_reachable(
            [cluster_id], lambda child: [branch.parent_id for branch in self._branches_to(child) if is_gone(branch)]
        )

    # --- Which cluster does the user mean? ---

    def choose(self, wanted: WantedCluster) -> list[str]:
        """Return the clusters whose backups ``wanted`` can mean. The user has to choose unless there is exactly one."""
        if wanted.is_named:
            return [wanted.ids[0]]
        if wanted.ids and not wanted.is_recorded:
            chosen = self._choose_by_data(wanted.ids[0])
        else:
            chosen = self._choose_by_hints(self._match(wanted))
        if wanted.seeks_original:
            chosen = {original for each in chosen for original in self._choose_original(each)}
            chosen |= self._find_possible_recoveries(chosen)
        elif wanted.ids and len(chosen) == 1:
            chosen |= self._find_lost_predecessors(*chosen)
        return sorted(chosen)

    def follow_replacements(self, cluster_id: str) -> set[str]:
        """Return the clusters that have certainly taken a cluster's place, or else the cluster itself."""
        return self._heads(cluster_id, only_certain=True)

    def _choose_original(self, cluster_id: str) -> set[str]:
        """Return what a cluster is a copy of, and the cluster itself unless it is surely only a copy.

        After a move to other machines, the old cluster often makes some more backups, so the new cluster looks like a
        copy. That evidence expires when the new cluster has outlived the old cluster.
        """
        originals = self.originals(cluster_id)
        is_declared = bool(self.originals(cluster_id, only_declared=True))
        is_copy = is_declared or not self._has_outlived_all(cluster_id, originals)
        return originals if is_copy else {*originals, cluster_id}

    def _find_possible_recoveries(self, originals: set[str]) -> set[str]:
        """Return the undeclared restores of these clusters that may be in use, although their originals make backups.

        Left-behind members that return after a recovery make backups again, so the recovered cluster looks like a copy.
        That doubt ends when the original has outlived the restored cluster.
        """
        return {
            each
            for each in self.current_clusters()
            if not self.originals(each, only_declared=True)
            for original in originals & self.originals(each)
            if not self._has_outlived_all(original, [each])
        }

    def _choose_by_data(self, cluster_id: str) -> set[str]:
        """Return the hosts' cluster or what has replaced it, and both if the hosts' cluster has come back recently."""
        chosen = self.follow_replacements(cluster_id)
        rivals = {
            rival
            for head in chosen
            for branch in self._branches_from(head)
            if branch.kind == REPLACEMENT
            for rival in self.follow_replacements(branch.cluster_id)
            if self._last_backup(head) - self._last_backup(rival) < _DECISIVE_LEAD_SECONDS
        }
        return chosen | rivals

    def _match(self, wanted: WantedCluster) -> set[str]:
        """Return the clusters that match by recorded IDs, or else by addresses, or else by member names."""
        if wanted.ids:
            return {each for each in wanted.ids if each in self.family(self._traces)} or {wanted.ids[0]}
        identities = {each: _merge_identities((), own) for each, own in self._traces.items() if self._has_backups(each)}
        answers = {each: wanted.is_same(identity) for each, identity in identities.items()}
        by_address = {each for each, is_same in answers.items() if is_same}
        return by_address or {each for each, is_same in answers.items() if is_same is None} or set(identities)

    def _choose_by_hints(self, matching: set[str]) -> set[str]:
        """Return the clusters that hosts without data can mean, given the clusters that match their inventory.

        Any machine can be used for a drill as well as for a recovery. A match therefore never decides between a cluster
        and what may be its successor, nor for a copy against its original.
        """
        matching = {head for each in matching for head in self._choose_by_data(each)}
        chosen = {head for each in matching for head in self._heads(each)}
        chosen |= {each for each in matching if self._heads(each).isdisjoint(matching)}
        chosen -= {each for each in chosen if self._yields_to_original(each, chosen)}
        return chosen | {original for each in chosen for original in self.originals(each)}

    def _yields_to_original(self, cluster_id: str, chosen: set[str]) -> bool:
        """Return whether a cluster is a declared copy of a chosen cluster, and has not outlived its original."""
        originals = chosen & self.originals(cluster_id, only_declared=True)
        return not self._has_outlived_all(cluster_id, originals)

    def _has_outlived_all(self, cluster_id: str, others: t.Iterable[str]) -> bool:
        """Return whether a cluster has made backups for decisively longer than each of the other clusters."""
        last_backup = self._last_backup(cluster_id)
        return all(last_backup - self._last_backup(other) >= _DECISIVE_LEAD_SECONDS for other in others)

    def originals(self, cluster_id: str, *, only_declared: bool = False) -> set[str]:
        """Return the current successors of the clusters that a cluster is a copy of, if they have backups."""

        def continued(child: str) -> list[str]:
            branches = self._branches_to(child)
            return [branch.parent_id for branch in branches if branch.kind == REPLACEMENT or self._supersedes(branch)]

        copies = [
            branch
            for each in _find_reachable([cluster_id], continued)
            for branch in self._branches_to(each)
            if branch.kind == COPY
            or (branch.kind == UNKNOWN and not only_declared and self._has_parent_continued(branch))
        ]
        heads = {head for branch in copies for head in self._heads(branch.parent_id)} - {cluster_id}
        return {head for head in heads if any(map(self._has_backups, self.own_periods(head)))}

    def _find_lost_predecessors(self, cluster_id: str) -> set[str]:
        """Return the unrelated clusters in whose place a cluster was probably created empty, after they were lost.

        Their backups end before the cluster's backups begin, and the cluster is still young in comparison.
        """
        own, related = self.summarize(cluster_id), self.family([cluster_id])
        others = [self.summarize(each) for each in self.current_clusters() if each not in related]
        return {
            other.cluster_id
            for other in others
            if other.last < own.first
            and own.last - own.first < max((other.last - other.first) / 2, _DECISIVE_LEAD_SECONDS)
        }

    def current_clusters(self) -> list[str]:
        """Return the clusters with backups that no other cluster with backups has superseded, the latest first."""
        with_backups = [each for each in self._traces if self._has_backups(each)]
        current = [each for each in with_backups if not any(map(self._has_backups, self._successors(each)))]
        return sorted(current, key=self._last_backup, reverse=True)

    def summarize(self, cluster_id: str) -> Trace:
        """Merge the traces of a cluster and its past. The last time, revision and name are from the newest backup."""
        own_ids = tuple(self.own_periods(cluster_id))
        traces = [trace for each in own_ids for trace in self._traces.get(each, ())]

        def age_of(trace: Trace) -> Age:
            time = 0.0 if is_in_future(trace.last, self._now) else trace.last
            return Age((), Position(trace.cluster_id, trace.revision), time)

        backups = sort_newest_first((trace for trace in traces if trace.last), age_of, self)
        branches = sorted((each for each in self._recorded if each.cluster_id in own_ids), key=lambda each: -each.time)
        return dataclasses.replace(
            next(iter(backups), Trace(Identity())),
            identity=_merge_identities(tuple(filter(None, own_ids)), traces),
            branches=tuple(map(str, branches)),
            first=min((trace.first for trace in backups), default=0.0),
        )

    # --- Single branches ---

    def _branches_to(self, cluster_id: str) -> list[Branch]:
        return [branch for branch in self._branches if branch.cluster_id == cluster_id]

    def _branches_from(self, parent_id: str) -> list[Branch]:
        return [branch for branch in self._branches if branch.parent_id == parent_id]

    def _has_backups(self, cluster_id: str) -> bool:
        return any(trace.last for trace in self._traces.get(cluster_id, ()))

    def _last_backup(self, cluster_id: str) -> float:
        return self._last_backups.get(cluster_id, 0.0)

    def _is_outlived(self, branch: Branch) -> bool:
        """Return whether the parent has made a backup after the branch."""
        # The hosts of a replaced cluster do not all stop at the same moment.
        tolerance = CLOCK_SKEW_SECONDS if branch.kind == REPLACEMENT else 0.0
        return self._last_backup(branch.parent_id) > branch.time + tolerance

    def _supersedes(self, branch: Branch) -> bool:
        """Return whether the branch has taken its parent's place."""
        if branch.kind == COPY:
            return False
        if not self._is_outlived(branch):
            return True
        # A lost data center keeps making backups until it learns of the failover.
        if branch.kind != REPLACEMENT or not has_successor_id(branch.parent_id, branch.cluster_id):
            return False
        later = _find_reachable(
            [branch.cluster_id],
            lambda each: [other.cluster_id for other in self._branches_from(each) if other.kind != COPY],
        )
        return max(map(self._last_backup, later)) >= self._last_backup(branch.parent_id)

    def _has_parent_continued(self, branch: Branch) -> bool:
        """Return whether the parent was in use after the branch.

        A later replacement of the parent is evidence that outlasts the parent's backups.
        """
        return not self._supersedes(branch) or any(
            other.kind == REPLACEMENT
            and other.time > branch.time
            and branch.cluster_id not in {other.cluster_id, *self.ancestors(other.cluster_id)}
            for other in self._branches_from(branch.parent_id)
        )

    def _successors(self, cluster_id: str, *, only_certain: bool = False) -> set[str]:
        """Return the clusters that have superseded a cluster, directly or not."""

        def superseding(parent_id: str) -> list[str]:
            branches = [
                branch for branch in self._branches_from(parent_id) if branch.kind == REPLACEMENT or not only_certain
            ]
            return [branch.cluster_id for branch in branches if self._supersedes(branch)]

        return _find_reachable([cluster_id], superseding) - {cluster_id}

    def _heads(self, cluster_id: str, *, only_certain: bool = False) -> set[str]:
        """Return the last successors of a cluster, or the cluster itself if nothing has superseded it."""
        successors = self._successors(cluster_id, only_certain=only_certain)
        return {each for each in successors if not self._successors(each, only_certain=only_certain)} or {cluster_id}


def _merge_identities(ids: tuple[str, ...], traces: t.Sequence[Trace]) -> Identity:
    """Return an identity with these IDs, and with the addresses and the member names of all traces."""
    addresses = dict.fromkeys(address for trace in traces for address in trace.identity.addresses)
    members = dict.fromkeys(member for trace in traces for member in trace.identity.members)
    return Identity(ids, tuple(addresses), tuple(members))


def _find_reachable(starts: t.Iterable[str], neighbours: t.Callable[[str], t.Iterable[str]]) -> set[str]:
    """Return the starts and everything that can be reached from them. Damaged records may contain cycles."""
    reached = set(starts)
    waiting = list(reached)
    while waiting:
        found = set(neighbours(waiting.pop())) - reached
        reached |= found
        waiting += found
    return reached


# --- Recording a restore ---


@dataclasses.dataclass(frozen=True)
class Restore:
    """A planned restore, and what is known about the cluster whose data it overwrites.

    :ivar declared: ``COPY`` or ``REPLACEMENT`` if the user has said what the restored cluster is to its source.
    :ivar hosts: the cluster on the hosts. It has no IDs if the hosts are empty.
    :ivar rival_ids: other restores of the hosts' cluster, for example in a lost data center, which are replaced too.
    :ivar cluster_id: the ID of the restored cluster.
    """

    declared: str = ""
    hosts: Trace = Trace(Identity())
    rival_ids: t.Tuple[str, ...] = ()
    cluster_id: str = ""
    time: float = 0.0

    def overwrites_original(self, source: Trace) -> bool:
        """Return whether this is a copy that would overwrite the data of its own original."""
        return self.declared == COPY and bool(self.hosts.cluster_id) and self.hosts.cluster_id in source.identity.ids

    def build_lineage(self, source: Trace, origin: Position) -> tuple[tuple[str, ...], tuple[str, ...]]:
        """Return the previous IDs and the branches that the cluster keeps after it is restored from ``source``."""
        replaced_ids = (*self.hosts.identity.ids[:1], *self.rival_ids)
        branches = [Branch(self.cluster_id, parent_id, REPLACEMENT, self.time, origin) for parent_id in replaced_ids]
        former_ids = [*self.hosts.identity.ids, *self.rival_ids]
        inherited = list(self.hosts.branches)
        is_own_past = source.cluster_id in (*former_ids, *History([self.hosts]).ancestors(self.hosts.cluster_id))
        if source.cluster_id and self.declared == COPY:
            branches.append(Branch(self.cluster_id, source.cluster_id, COPY, self.time, origin))
            former_ids = [each for each in former_ids if each not in source.identity.ids]
        elif source.cluster_id and source.cluster_id not in replaced_ids and (self.declared or not is_own_past):
            branches.append(Branch(self.cluster_id, source.cluster_id, self.declared or UNKNOWN, self.time, origin))
            inherited += source.branches
            # Another cluster that runs on other machines keeps its own past when it receives this data.
            is_in_place = dataclasses.replace(self.hosts.identity, ids=()).is_same(source.identity)
            if self.declared or not replaced_ids or is_in_place or self.hosts.identity.is_same(source.identity):
                former_ids += source.identity.ids
        recorded = dict.fromkeys([*map(str, branches), *inherited])
        return tuple(dict.fromkeys(former_ids)), tuple(recorded)[:_MAX_RECORDED_BRANCHES]


# --- The order of backups ---


class Age(t.NamedTuple):
    """The values by which a backup is ordered. ``former_ids`` are the IDs that its cluster had before."""

    former_ids: t.Sequence[str]
    position: Position
    time: float


def is_in_future(timestamp: float, now: float) -> bool:
    """Return whether a timestamp is more than ``CLOCK_SKEW_SECONDS`` after ``now``, as from a clock that was ahead."""
    return timestamp > now + CLOCK_SKEW_SECONDS


def sort_newest_first(backups: t.Iterable[T], age_of: t.Callable[[T], Age], history: History | None = None) -> list[T]:
    """Sort backups by their cluster's place in the history, and then by their position.

    Clocks can be wrong, so timestamps only decide where neither does. Without ``history``, only the previous IDs in the
    backups' ages link their clusters.
    """
    aged = [(age_of(backup), backup) for backup in backups]
    groups: dict[str, list[tuple[Age, T]]] = {}
    for age, backup in aged:
        groups.setdefault(age.position.cluster_id, []).append((age, backup))
    groups = {cluster_id: _sort_by_position(group, lambda pair: pair[0]) for cluster_id, group in groups.items()}
    history = history or History({Trace(Identity((age.position.cluster_id, *age.former_ids))) for age, _backup in aged})
    order = history.newest_first({cluster_id: group[0][0].time for cluster_id, group in groups.items()})
    return [backup for cluster_id in order for _age, backup in groups[cluster_id]]


def _sort_by_position(backups: t.Iterable[T], age_of: t.Callable[[T], Age]) -> list[T]:
    """Sort one cluster's backups, newest first. An unknown position is just after that of the backup before it."""
    keyed: list[tuple[Position, int, T]] = []
    for backup in sorted(backups, key=lambda each: age_of(each).time):
        position = age_of(backup).position
        keyed.append((position if any(position.numbers) or not keyed else keyed[-1][0], len(keyed), backup))
    return [backup for _position, _number, backup in sorted(keyed, key=lambda item: item[:2], reverse=True)]


# --- Replacements in cluster IDs ---
#
# etcd derives the ID of a restored cluster from the peer URLs and a token. A restore that replaces a cluster tries
# tokens until the new ID is slightly greater than the old ID. Any other restore, like a new cluster, has a random ID.


def distance(cluster_id: str, other_id: str) -> int:
    """Return how far ``other_id`` is ahead of ``cluster_id``, or a negative number if it is behind.

    The hexadecimal IDs wrap around, like serial numbers (RFC 1982).
    """
    half = _ID_COUNT // 2
    return (int(other_id, 16) - int(cluster_id, 16) + half) % _ID_COUNT - half


def is_related(cluster_id: str, other_id: str) -> bool:
    """Return whether two cluster IDs are at most ``_RELATED_STEPS * STEP`` apart, which shows a common origin.

    :raises ValueError: an ID is empty or not hexadecimal.
    """
    return abs(distance(cluster_id, other_id)) <= _RELATED_STEPS * STEP


def is_successor(cluster_id: str, other_id: str) -> bool:
    """Return whether ``other_id`` is 1 to ``_RELATED_STEPS * STEP`` ahead of ``cluster_id``, as after a restore.

    :raises ValueError: an ID is empty or not hexadecimal.
    """
    return is_related(cluster_id, other_id) and distance(cluster_id, other_id) > 0


def continues_any_cluster(cluster_ids: t.Iterable[str], other_id: str) -> bool:
    """Return whether ``other_id`` is one of these cluster IDs, or the ID of a later restore of such a cluster."""
    return any(other_id == each or has_successor_id(each, other_id) for each in cluster_ids)


def has_successor_id(cluster_id: str, other_id: str) -> bool:
    """Apply ``is_successor`` to IDs from stored records, which may be empty or invalid."""
    return all(map(CLUSTER_ID.fullmatch, (cluster_id, other_id))) and is_successor(cluster_id, other_id)


def choose_token(
    prefix: str, peer_urls: t.Iterable[t.Iterable[str]], after_id: str, *, is_fenced: bool, is_first_failover: bool
) -> str:
    """Search for a token ``PREFIX-NUMBER`` that gives a restored cluster an ID shortly after ``after_id``.

    The new ID is in the first range of ``STEP`` IDs after ``after_id`` with ``is_first_failover``, and otherwise in the
    second range. An empty ``after_id`` counts as 0, and IDs wrap around at 2**64.

    :param peer_urls: the peer URLs of each member.
    :param is_fenced: whether the members check the ID of other clusters. If not, each range grows to 1/256 of all
        greater IDs (at least ``STEP``), in which a token is quicker to find.
    :param is_first_failover: whether standby members take over. Their ID is lower than the ID from any other kind of
        restore. If the lost data center is restored while it cannot see them, that later restore therefore wins.
    """
    after = int(after_id or "0", 16)
    step = STEP if is_fenced else max(STEP, (_ID_COUNT - after) // _COARSE_STEP_DIVISOR)
    lowest = after + 1 + (0 if is_first_failover else step)
    return _search_token(prefix, tuple("".join(sorted(urls)).encode() for urls in peer_urls), lowest, step)


@functools.lru_cache(maxsize=None)  # a run makes the same plan twice if it also creates a CA
def _search_token(prefix: str, members: tuple[bytes, ...], lowest: int, width: int) -> str:
    """Return the first token ``PREFIX-NUMBER`` that yields one of the ``width`` cluster IDs starting at ``lowest``.

    ``members`` has the sorted and concatenated peer URLs of each member. IDs are computed as in ``quorum.cluster_id``,
    but without the conversion to strings, which takes half of the time.
    """
    sha1 = hashlib.sha1
    for number in itertools.count():
        token = f"{prefix}-{number}".encode()
        member_ids = sorted([sha1(urls + token).digest()[:8] for urls in members])
        cluster_id = int.from_bytes(sha1(b"".join(member_ids)).digest()[:8], "big")
        if (cluster_id - lowest) % _ID_COUNT < width:
            break
    return token.decode()
