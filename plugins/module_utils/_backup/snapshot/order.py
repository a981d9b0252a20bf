# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Order backups by the cluster's raft state instead of their timestamps, because clocks can be wrong.

Within one cluster ID, the revision and the raft index decide. A restore gives the cluster a new ID, and the backups
with the new ID are newer than all backups with the previous IDs. Timestamps only decide where the raft state cannot.
"""

from __future__ import annotations

import contextlib
import typing as t

from ..._core.errors import DataError
from ..._data_directory.bolt import Database
from .files import Snapshot

CLOCK_SKEW_SECONDS = 60.0

T = t.TypeVar("T")


class RaftState(t.NamedTuple):
    """How far a backup goes.

    ``last`` is the raft index of its last entry. Only a WAL has a ``term``, and 0 means unknown.

    The revision is compared first, because it only counts committed writes. The index also counts entries of a deposed
    leader, and a machine that was reset to an image can reach a higher term with older data.
    """

    revision: int = 0
    term: int = 0
    last: int = 0


class Age(t.NamedTuple):
    """The values by which a backup is ordered.

    ``ids`` are the IDs that its cluster had until then, the last ID first.
    """

    ids: t.Sequence[str]
    state: RaftState
    time: float


def read_state(snapshot: Snapshot) -> RaftState:
    """Read a snapshot's revision and applied raft index. If the file is damaged, use only its described revision."""
    with contextlib.suppress(DataError), contextlib.closing(Database(snapshot.path)) as database:
        index, revision = database.applied()
        return RaftState(revision=revision or snapshot.revision, last=index)
    return RaftState(snapshot.revision)


def is_in_future(timestamp: float, now: float) -> bool:
    """Return whether a timestamp is more than ``CLOCK_SKEW_SECONDS`` after ``now``, as from a clock that was ahead."""
    return timestamp > now + CLOCK_SKEW_SECONDS


def sort_newest_first(backups: t.Iterable[T], age_of: t.Callable[[T], Age]) -> list[T]:
    """Sort backups so that the backup with the newest state comes first.

    The backups are grouped by their current cluster ID, and each group is sorted by raft state. The groups are sorted
    by the time of the backup with their newest state, newest first, except that a cluster ID always comes before the
    IDs that the cluster had before a restore.

    :param age_of: a function that returns a backup's cluster IDs, raft state and time.
    """
    by_cluster_id: dict[str, list[tuple[Age, T]]] = {}
    for backup in backups:
        age = age_of(backup)
        by_cluster_id.setdefault(next(iter(age.ids), ""), []).append((age, backup))
    groups = {cluster_id: _sort_by_state(group) for cluster_id, group in by_cluster_id.items()}
    previous_ids = {
        cluster_id: {previous for age, _backup in group for previous in age.ids[1:]} - {cluster_id}
        for cluster_id, group in groups.items()
    }
    remaining = sorted(groups, key=lambda cluster_id: groups[cluster_id][0][0].time, reverse=True)
    ordered: list[T] = []
    while remaining:
        superseded = {previous for cluster_id in remaining for previous in previous_ids[cluster_id]}
        newest = next((cluster_id for cluster_id in remaining if cluster_id not in superseded), remaining[0])
        remaining.remove(newest)
        ordered += [backup for _age, backup in groups[newest]]
    return ordered


def _sort_by_state(group: t.Sequence[tuple[Age, T]]) -> list[tuple[Age, T]]:
    """Sort the backups of one cluster ID by raft state, newest first.

    A backup with an unknown state counts as slightly newer than the backup that was taken before it.
    """
    keyed: list[tuple[RaftState, int, tuple[Age, T]]] = []
    state = RaftState()
    for age, backup in sorted(group, key=lambda pair: pair[0].time):
        state = age.state if any(age.state) else state
        keyed.append((state, len(keyed), (age, backup)))
    return [pair for _state, _number, pair in sorted(keyed, key=lambda item: item[:2], reverse=True)]
