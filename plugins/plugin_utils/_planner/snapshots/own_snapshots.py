# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the snapshots that a cluster has taken although nobody has asked for them, and build the steps that end them."""

from __future__ import annotations

import typing as t

from ....module_utils._backup.spans import backup_trace
from ....module_utils._core.branches import parse_branches
from ....module_utils._core.identity import Identity
from ....module_utils._core.lineage import History, Trace
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import escape_unprintable
from ....module_utils._core.unrequested_snapshots import SnapshotOwner, UnrequestedSnapshot
from ..plan import RETENTION, Step
from ..step_options import BackupDestination, RetentionOptions
from ..view import ClusterView

_MAX_NAMED_SNAPSHOTS = 3


class OwnSnapshots(t.NamedTuple):
    """The unrequested snapshots of a cluster and of its past.

    :ivar owners: the owners that count as this cluster. Empty if the cluster's ID is unknown.
    :ivar by_host: the snapshots on each host whose backup directory is available.
    """

    owners: tuple[SnapshotOwner, ...]
    by_host: t.Mapping[str, t.Sequence[UnrequestedSnapshot]]


def find_own_snapshots(view: ClusterView) -> OwnSnapshots:
    """Return the unrequested snapshots of the cluster with ``view.cluster_id``, and of its past.

    Another name counts as an earlier name if a member had the same peer URL, because a clone has other addresses.
    """
    if not view.cluster_id:
        return OwnSnapshots((), {})
    present = {
        desired.host: view.observed[desired.host].internal.backup_usage.unrequested
        for desired in view.desired
        if view.options.backup_dirs.get(desired.host) and not find_directory_problem(view.observed[desired.host])
    }
    peer_urls = {url for desired in view.desired for url in desired.peer_urls}
    candidates = {
        snapshot.owner
        for snapshots in present.values()
        for snapshot in snapshots
        if snapshot.owner.cluster == view.options.cluster or not peer_urls.isdisjoint(snapshot.peer_urls)
    }
    own_ids = select_own_ids(view, {owner.cluster_id for owner in candidates})
    owners = {SnapshotOwner(view.cluster_id, view.options.cluster)}
    owners |= {owner for owner in candidates if owner.cluster_id in own_ids}
    return OwnSnapshots(
        tuple(sorted(owners, key=lambda owner: (owner.cluster_id, owner.cluster))),
        {host: [each for each in snapshots if each.owner in owners] for host, snapshots in present.items()},
    )


def select_own_ids(view: ClusterView, cluster_ids: t.Iterable[str]) -> set[str]:
    """Return the IDs among these that are ``view.cluster_id``, or that belong to the cluster's past.

    The past consists of the clusters that this cluster has certainly replaced, which excludes the original of a copy.
    """
    history = History(trace for observed in view.observed.values() for trace in _list_traces(observed, view.cluster_id))
    return {
        each
        for each in filter(None, cluster_ids)
        if each == view.cluster_id or history.follow_replacements(each) == {view.cluster_id}
    }


def find_directory_problem(observed: ObservedHost) -> str:
    """Return why the content of a host's backup directory is unknown, or an empty string."""
    return observed.backup.problem if observed.backup is not None else ""


def _list_traces(observed: ObservedHost, cluster_id: str) -> t.Iterator[Trace]:
    data = observed.data
    if data.cluster_id:
        yield Trace(Identity(data.ids), data.branches, data.restored)
    for moved in observed.internal.moved_data:
        # Moved data of another cluster may be from a restore that claims to replace this cluster, but was abandoned.
        if any(branch.cluster_id == cluster_id for branch in parse_branches(moved.branches[:1])):
            yield Trace(Identity((cluster_id, *moved.former_ids)), moved.branches, moved.restored)
    own = observed.backup_parts or filter(None, [observed.backup])
    yield from (backup_trace(backup) for backup in (*own, *observed.other_backups) if backup.time or backup.moments)


def make_retention_step(
    view: ClusterView,
    host: str,
    owners: tuple[SnapshotOwner, ...],
    reason: str,
    *,
    delete: t.Iterable[UnrequestedSnapshot] = (),
    completed_version: str = "",
) -> Step:
    """Return a step that deletes some of a host's unrequested snapshots, or begins their retention."""
    desired = view.get_desired(host)
    place = BackupDestination(view.options.backup_dirs[host], desired.config_dir, view.options.cluster)
    names = tuple(snapshot.name for snapshot in delete)
    return Step(host, RETENTION, reason, options=RetentionOptions(place, owners, names, completed_version))


def name_snapshots(names: t.Sequence[str]) -> str:
    """Join the names of snapshot files, and only count the rest of a long list."""
    named = escape_unprintable(", ".join(names[:_MAX_NAMED_SNAPSHOTS]))
    unnamed_count = len(names) - _MAX_NAMED_SNAPSHOTS
    return f"{named} and {unnamed_count} more" if unnamed_count > 0 else named
