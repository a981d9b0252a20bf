# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the history of a cluster from what a run has observed on its hosts. This module does no I/O."""

from __future__ import annotations

import dataclasses
import math
import typing as t

from ...module_utils._backup.spans import backup_trace, merge_spans, own_spans
from ...module_utils._core.branches import COPY, Position
from ...module_utils._core.identity import Identity, peer_addresses
from ...module_utils._core.lineage import (
    Age,
    History,
    Restore,
    Trace,
    WantedCluster,
    has_successor_id,
    is_in_future,
    sort_newest_first,
)
from ...module_utils._core.model import ObservedBackup, ObservedData, ObservedHost
from ...module_utils._core.settings.data_directories import is_staging_path
from .._desired.variables import ObservedHosts
from .._planner.restore_state import find_unused_ids

HostBackup = tuple[str, ObservedBackup]  # the host is empty for the controller


@dataclasses.dataclass(frozen=True)
class OwnBackups:
    """The backups of one cluster and its past, with one entry for each place and cluster ID."""

    history: History
    periods: t.Mapping[str, float]
    backups: tuple[HostBackup, ...]

    @property
    def spans(self) -> tuple[tuple[float, float], ...]:
        """The time spans in which any point in time can be restored."""
        return merge_spans(span for _host, backup in self.backups for span in own_spans(backup, self.periods))

    def newest_snapshot(self, now: float) -> HostBackup | None:
        """Return the snapshot with the newest state. A time in the future counts as the oldest time."""

        def age_of(pair: HostBackup) -> Age:
            backup = pair[1]
            position = Position(backup_trace(backup).cluster_id, backup.revision)
            return Age((), position, 0.0 if is_in_future(backup.time, now) else backup.time)

        by_host = sorted((pair for pair in self.backups if pair[1].time), key=lambda pair: pair[0])
        return next(iter(sort_newest_first(by_host, age_of, self.history)), None)


def select_backups(history: History, cluster_id: str, kept: t.Iterable[HostBackup]) -> OwnBackups:
    """Return the backups among ``kept`` that belong to a cluster."""
    periods = history.own_periods(cluster_id)
    return OwnBackups(history, periods, tuple(pair for pair in kept if backup_trace(pair[1]).cluster_id in periods))


def list_host_backups(observed: ObservedHosts) -> t.Iterator[HostBackup]:
    """Yield the backups on each host for each cluster ID, including the backups of other clusters with this name."""
    for host, observation in observed.items():
        own = observation.backup_parts or filter(None, [observation.backup])
        for backup in (*own, *observation.other_backups):
            if backup.time or backup.moments or backup.damaged:
                yield host, backup


def build_history(
    observed: ObservedHosts, other_traces: t.Iterable[Trace] = (), name: str = "", *, skipped_ids: t.Container[str] = ()
) -> History:
    """Return the history that the hosts' data and backups show together with ``other_traces``.

    :param name: the cluster name that the hosts' backups get.
    :param skipped_ids: the clusters whose data and backups on the hosts do not count.
    """
    backups = (backup_trace(backup, name) for _host, backup in list_host_backups(observed))
    on_hosts = [*build_data_traces(member_data_by_host(observed)), *backups]
    now = max((host.clock for host in observed.values()), default=0.0) or math.inf
    return History([*(trace for trace in on_hosts if trace.cluster_id not in skipped_ids), *other_traces], now)


def member_data_by_host(observed: ObservedHosts) -> dict[str, ObservedData]:
    """Return the members' data by host. The staged data of an interrupted restore only counts if there is no other."""
    data_by_host = {
        host: _with_shared_ids(each) for host, each in observed.items() if each.data.cluster_id and not each.unused
    }
    return {host: data for host, data in data_by_host.items() if not is_staging_path(data.path)} or data_by_host


def _with_shared_ids(observed: ObservedHost) -> ObservedData:
    """Return a host's data with the previous IDs of its cluster.

    A member that joined after a restore, as every standby member does, has these IDs only in its fence record.
    """
    if observed.data.restored or observed.data.former_ids or observed.fence is None:
        return observed.data
    return dataclasses.replace(observed.data, former_ids=observed.fence.record.former_ids)


def build_data_traces(data_by_host: t.Mapping[str, ObservedData]) -> list[Trace]:
    """Return what each data directory shows about its cluster.

    Early releases did not record the previous IDs. Their restored data follows the data on the other hosts that was
    restored earlier or never, unless the members had other addresses.
    """

    def addresses(data: ObservedData) -> Identity:
        return Identity(addresses=peer_addresses(url for urls in data.peer_urls.values() for url in urls))

    def former_ids(data: ObservedData) -> t.Iterable[str]:
        if data.former_ids or data.branches:
            return data.former_ids
        earlier = [other for other in data_by_host.values() if other.restored < data.restored]
        return [other.cluster_id for other in earlier if addresses(data).is_same(addresses(other)) is not False]

    return [
        Trace(Identity(tuple(dict.fromkeys((data.cluster_id, *former_ids(data))))), data.branches, data.restored)
        for data in data_by_host.values()
    ]


def find_current_id(observed: ObservedHosts, history: History, cluster_id: str) -> str:
    """Return the newest restore of the cluster ``cluster_id`` that has data on the hosts, or an empty string.

    A cluster that serves only gives way to a cluster that would fence it, because an interrupted restore can leave
    newer data on a host that never started with that data.
    """
    family = history.family([cluster_id])
    related = {host: data for host, data in member_data_by_host(observed).items() if data.cluster_id in family}
    serving = {data.cluster_id for host, data in related.items() if _is_healthy(observed[host])}
    times = {
        data.cluster_id: float(data.restored)
        for data in related.values()
        if not serving or any(each == data.cluster_id or has_successor_id(each, data.cluster_id) for each in serving)
    }
    return next(iter(history.newest_first(times)), "")


def find_last_served_id(observed: ObservedHosts, history: History, current_id: str) -> str:
    """Return the cluster that would be current without the unused restores, or ``current_id`` if there is none."""
    unused_ids = find_unused_ids(observed.values())
    if current_id not in unused_ids:
        return current_id
    previous_id = next((each for each in history.own_periods(current_id) if each not in unused_ids), "")
    served = {host: each for host, each in observed.items() if each.data.cluster_id not in unused_ids}
    served_id = find_current_id(served, history, current_id) if previous_id else ""
    if served_id and not history.is_newer(previous_id, served_id):
        return served_id
    return previous_id or current_id


def _is_healthy(observed: ObservedHost) -> bool:
    return observed.local is not None and observed.local.healthy


def build_wanted_cluster(
    cluster: Identity, history: History, current_id: str, *, seeks_original: bool = False
) -> WantedCluster:
    """Return the search for the backups of the inventory's cluster.

    :param current_id: the cluster on the hosts. Without that ID, the IDs in ``cluster`` are from the controller.
    """
    current = history.summarize(current_id)
    return WantedCluster(
        current.identity.ids if current_id else cluster.ids,
        cluster.addresses,
        cluster.members,
        current.branches,
        is_recorded=not current_id,
        seeks_original=seeks_original,
    )


def describe_restore(
    observed: ObservedHosts,
    history: History,
    cluster: Identity,
    current_id: str,
    *,
    declared: str = "",
    recorded_ids: t.Iterable[str] = (),
) -> Restore:
    """Return what a restore on these hosts overwrites.

    :param current_id: the cluster whose data is on the hosts, or an empty string.
    :param recorded_ids: the IDs that the controller knows from earlier restores, which the hosts may have missed.
    """
    replaced_id = current_id or _find_lost_id(observed, history, cluster)
    if not replaced_id:
        return Restore(declared)
    summary = history.summarize(replaced_id)
    hosts = Trace(Identity(summary.identity.ids, cluster.addresses, cluster.members), summary.branches)
    on_hosts = [data.cluster_id for data in member_data_by_host(observed).values()]
    seen = [*on_hosts, *(each for host in observed.values() if host.fence for each in host.fence.related_ids)]
    family = history.family([replaced_id])
    rival_ids = [
        each
        for each in dict.fromkeys([*seen, *recorded_ids])
        if each != replaced_id and not history.is_newer(replaced_id, each)
        if has_successor_id(replaced_id, each) or (each in on_hosts and each in family)
    ]
    return Restore(declared, hosts, () if declared == COPY else tuple(rival_ids))


def _find_lost_id(observed: ObservedHosts, history: History, cluster: Identity) -> str:
    """Return the cluster that ran on hosts that have lost their data, as far as their own backups show it."""
    times = {
        backup_trace(host.backup).cluster_id: host.backup.time
        for host in observed.values()
        if host.backup is not None and host.files.environment is not None
        if not set(cluster.addresses).isdisjoint(host.backup.identity.addresses)
    }
    return next(iter(history.newest_first(times)), "")
