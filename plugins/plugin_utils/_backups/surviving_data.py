# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member's data from which a cluster without a quorum is restored. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import cluster_id
from ...module_utils._core.branches import Position
from ...module_utils._core.lineage import History
from ...module_utils._core.model import ObservedData, ObservedHost, ObservedSalvage
from ...module_utils._core.settings.compaction import read_compaction
from .._desired.errors import make_fatal_error
from .._desired.tls import server_environment
from .._desired.variables import ObservedHosts
from .._inputs.cluster_history import member_data_by_host
from .._planner.plan import Source
from .._planner.restore_state import find_unused_ids


def with_recoverable_data(observed: ObservedHosts) -> ObservedHosts:
    """Return the hosts with each damaged data directory described as the data that can be recovered from it."""
    return {host: _with_recoverable_data(each, observed) for host, each in observed.items()}


def find_survivor_source(observed: ObservedHosts, history: History, named: str, passing: str, now: float) -> Source:
    """Return the source for the most advanced data of the newest cluster. Without data, its ``kind`` is empty.

    Among equal data, the first host in ``observed`` wins.

    :param observed: the result of ``with_recoverable_data``.
    :param named: if not empty, only data with this cluster ID counts, or without such data, its restores.
    :param passing: the temporary file on the controller through which the data is copied.
    :param now: the current time, in seconds since the epoch, which becomes the source's ``time``.
    :raises InvalidInput: ``named`` is empty, and the hosts have data of unrelated clusters.
    """
    with_data = {host: each for host, each in observed.items() if each.data.initialised and each.data.last_index}
    exact = {host: each for host, each in with_data.items() if named and each.data.cluster_id == named}
    data_by_host = member_data_by_host(
        exact or {host: each for host, each in with_data.items() if named in ("", *each.data.ids)}
    )
    if not data_by_host:
        return Source()
    newest_id = _find_newest_id(list(data_by_host.values()), history, find_unused_ids(observed.values()))
    if not named and not history.family([newest_id]).issuperset(data.cluster_id for data in data_by_host.values()):
        listed = ", ".join(f"{data.cluster_id} on {host}" for host, data in data_by_host.items())
        raise make_fatal_error("etcd_restore/clusters", listed=listed)
    newest = {host: _end_of(data) for host, data in data_by_host.items() if data.cluster_id == newest_id}
    # Outdated disks that have elected a leader have a higher term than the disk with the acknowledged writes.
    commit_index = max(data_by_host[host].commit_index for host in newest)
    host = max(newest, key=lambda host: (newest[host].index >= commit_index, newest[host]))
    end = newest[host]
    salvage = data_by_host[host].salvage
    text = f"the surviving data on {host} (term {end.term}, index {end.index:,})"
    if salvage is not None:
        text = f"the {salvage.source} on {host} ({_describe_revision(salvage)})"
    if named or any(each.data.cluster_id != newest_id for each in with_data.values()):
        text += f", of the cluster {newest_id}"
    loss = "; ".join(_describe_losses(observed, newest_id))
    path, size = data_by_host[host].path, observed[host].db_size
    return Source(
        "data",
        text,
        passing,
        host,
        path,
        now,
        size=size,
        origin=end,
        loss=loss,
        wal_place=data_by_host[host].wal_path,
        compaction=read_compaction(server_environment(observed[host])),
    )


def compare_with_backup(survivor: Source, backup: Source, observed: ObservedHosts) -> Source:
    """Return the source for surviving data with a note about the newest backup, if that may have a later state."""
    if not backup.kind or backup.origin.cluster_id != survivor.origin.cluster_id:
        return survivor
    salvage = observed[survivor.host].data.salvage
    if backup.origin.index:
        is_newer = may_be_newer = backup.origin.index > survivor.origin.index
    elif salvage is not None:
        # A snapshot only has a revision. Each raft entry raises the revision by 1 at most.
        lowest = max(salvage.revision, 1)
        is_newer, may_be_newer = backup.revision > lowest + salvage.entries, backup.revision > lowest
    else:
        is_newer, may_be_newer = False, True  # the revision of intact data is not observed
    return dataclasses.replace(survivor, other_backup=backup.text if may_be_newer else "", is_backup_newer=is_newer)


def _with_recoverable_data(host: ObservedHost, observed: ObservedHosts) -> ObservedHost:
    """Return a host whose data ends where its recovery would end. Without a recovery, the data has no entries."""
    data, salvage = host.data, host.data.salvage
    if salvage is None:
        return host
    if not salvage.source:
        return dataclasses.replace(host, data=dataclasses.replace(data, last_term=0, last_index=0))
    recoverable = dataclasses.replace(
        data,
        state="initialised",
        cluster_id=data.cluster_id or _infer_cluster_id(salvage, observed),
        peer_urls=salvage.peer_urls or data.peer_urls,
        last_term=salvage.term,
        last_index=salvage.index,
        unused=False,
    )
    return dataclasses.replace(host, data=recoverable)


def _infer_cluster_id(salvage: ObservedSalvage, observed: ObservedHosts) -> str:
    """Return the cluster ID of a database without a WAL. Only the WAL stores that ID.

    The ID comes from the WAL of another member that the database lists. Otherwise it is computed from the members, as
    etcd does for a new cluster, which is right unless members were added or removed.
    """
    for each in observed.values():
        if each.data.member_id in salvage.peer_urls:
            return each.data.cluster_id
    # Databases of one cluster must get the same ID, even if one of them lacks the last change of the members.
    databases = [each.data.salvage for each in observed.values() if each.data.salvage is not None]
    related = [other for other in databases if other.peer_urls.keys() & salvage.peer_urls.keys()]
    return cluster_id(max(related, key=lambda other: other.index, default=salvage).peer_urls)


def _describe_revision(salvage: ObservedSalvage) -> str:
    """Describe the state that a recovery yields. The exact revision after a replay is only known afterwards."""
    if not salvage.entries:
        return f"revision {salvage.revision:,}"
    entries = f"{salvage.entries:,} raft entries"
    return f"revision {salvage.revision:,} and {entries}" if salvage.revision else entries


def _describe_losses(observed: ObservedHosts, own_cluster_id: str) -> t.Iterator[str]:
    """Yield why writes may be lost, for each host of the cluster whose data cannot be recovered completely."""
    for host, each in observed.items():
        salvage = each.data.salvage
        if salvage is not None and salvage.loss and each.data.cluster_id in ("", own_cluster_id):
            yield f"on {host}, {salvage.loss}"


def _find_newest_id(everything: t.Sequence[ObservedData], history: History, unused_ids: t.Container[str]) -> str:
    """Return the newest cluster that has data, except for an unused restore that the previous cluster has overtaken."""
    current = [data for data in everything if not (data.cluster_id in unused_ids and _is_overtaken(data, everything))]
    return history.newest_first({data.cluster_id: data.restored for data in current})[0]


def _is_overtaken(unused: ObservedData, everything: t.Iterable[ObservedData]) -> bool:
    """Return whether the previous cluster has data beyond the source of an unused restore.

    A restore from a backup records no end of a WAL, so any data of the previous cluster counts as newer.
    """
    if not unused.former_ids:
        return False
    origin = Position(unused.former_ids[0], 0, *unused.former_end)
    return any(_end_of(data) > origin for data in everything if data.cluster_id == origin.cluster_id)


def _end_of(data: ObservedData) -> Position:
    """Return the position of the last entry in a member's WAL."""
    return Position(data.cluster_id, term=data.last_term, index=data.last_index or 0)
