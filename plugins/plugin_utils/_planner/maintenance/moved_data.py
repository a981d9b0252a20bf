# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which of the data that was moved aside on the hosts belongs to a cluster."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.moved_data import MovedData
from ....module_utils._core.text import escape_unprintable
from ..messages import PlanWarning
from ..snapshots.own_snapshots import select_own_ids
from ..view import ClusterView

MovedByHost = t.Mapping[str, t.Sequence[MovedData]]


def with_recorded_id(view: ClusterView) -> ClusterView:
    """Return the view with the ID in the controller's record, if the hosts only have that cluster's moved data.

    The record alone proves nothing about these hosts, because it may have been copied with another inventory.
    """
    recorded_id = next(iter(view.options.recorded_ids), "")
    is_here = any(moved.cluster_id == recorded_id and not moved.is_path_guessed for moved in _list_moved_data(view))
    has_data = any(host.data.initialised and not host.data.unused for host in view.observed.values())
    return dataclasses.replace(view, cluster_id=recorded_id) if recorded_id and is_here and not has_data else view


def find_own_moved_data(view: ClusterView) -> MovedByHost:
    """Return the moved data of the cluster and of its past, by host.

    The data that identifies other data comes last, so that an interrupted deletion can be repeated.
    """
    cluster_ids = {moved: _identify(view, moved) for moved in _list_moved_data(view)}
    own_ids = select_own_ids(view, cluster_ids.values())
    return {
        host: sorted(
            (moved for moved in observed.internal.moved_data if cluster_ids[moved] in own_ids),
            key=lambda moved: (bool(moved.cluster_id), moved.cluster_id == view.cluster_id),
        )
        for host, observed in view.observed.items()
    }


def name_remaining_moved_data(view: ClusterView, deleted: MovedByHost) -> t.Iterator[PlanWarning]:
    """Name the moved data that stays, and the file systems on which none could be seen."""
    for host, observed in view.observed.items():
        for moved in observed.internal.moved_data:
            if moved not in deleted.get(host, ()) and not moved.is_path_guessed:
                reason = moved.obstacle or _describe_owner(view, moved)
                yield PlanWarning(escape_unprintable(f"{moved.path} on {host} remains, because it {reason}"))
        for path in observed.data.missing_mounts or ():
            yield PlanWarning(escape_unprintable(f"any data in {path} on {host} remains, because it is not mounted"))


def _describe_owner(view: ClusterView, moved: MovedData) -> str:
    cluster_id = _identify(view, moved)
    if not cluster_id:
        return "does not show which cluster it belongs to"
    return f"has data with the ID {cluster_id}, which is not proven to be this cluster's"


def _list_moved_data(view: ClusterView) -> list[MovedData]:
    return [moved for observed in view.observed.values() for moved in observed.internal.moved_data]


def _identify(view: ClusterView, moved: MovedData) -> str:
    """Return the ID of the cluster that moved data belongs to, or an empty string if that is unknown.

    A database has no cluster ID. If its WAL was in another directory, the WALs of most of its members must agree.
    """
    if moved.cluster_id or not moved.listed_member_ids:
        return moved.cluster_id
    writers = {(each.member_id, each.cluster_id) for each in _list_moved_data(view)}
    writers |= {(host.data.member_id, host.data.cluster_id) for host in view.observed.values()}
    cluster_ids = [cluster_id for member_id, cluster_id in writers if member_id in moved.listed_member_ids]
    is_proven = len(set(cluster_ids)) == 1 and 2 * len(cluster_ids) > len(moved.listed_member_ids)
    return cluster_ids[0] if is_proven else ""
