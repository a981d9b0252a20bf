# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the state of a cluster's members from the roster of the run's latest observations."""

from __future__ import annotations

import typing as t

from ....module_utils._core.model import ObservedHost, decode
from ....module_utils._core.settings.data_directories import is_staging_path
from ..._ansible.hosts import OBSERVED, KnownHost, PlayHost, describe_failed_observation
from ..._planner.hosts.other_servers import list_other_etcd_listeners, runs_outside_service
from ..._planner.hosts.roster import IS_EXCLUDED, InventoryHost, Relation, Roster, RosterEntry
from ..._planner.planned_work import HEALTHY, NOT_HEALTHY, STOPPED, UNKNOWN
from ..play_roster import read_roster_variables
from ..status.rows import runs_without_data
from .judge import IN_OTHER_CLUSTER, REMOVED_EARLIER, ClusterState


def read_latest_roster(
    cluster: str, hosts: t.Mapping[str, t.Mapping[str, t.Any]], inventory: t.Iterable[KnownHost]
) -> Roster:
    """Return the roster of a cluster. Unlike in a plan, the observation of a host that has failed since still counts.

    :param hosts: the raw variables of the cluster's hosts on which the role has run.
    :param inventory: the hosts of all clusters, or at least the hosts that were not observed.
    """
    names = {known.host: known.name for known in inventory if known.cluster == cluster}
    play_hosts = []
    for host in dict.fromkeys([*hosts, *names]):
        result = hosts.get(host, {}).get(OBSERVED) or {}
        spec = result.get("spec") or {}
        known = KnownHost(host, cluster, str(spec.get("name") or names.get(host, host)))
        if result.get("server"):
            play_hosts.append(PlayHost(known, spec, decode(ObservedHost, result["server"])))
        else:
            play_hosts.append(PlayHost(known, absent=describe_failed_observation(result) or IS_EXCLUDED))
    return read_roster_variables(play_hosts).build_roster(
        InventoryHost(host.known.host, host.known.name, host.observed, host.absent) for host in play_hosts
    )


def classify_members(roster: Roster) -> ClusterState:
    """Return the state of each member, and of each host that has other data than a member's data."""
    states = {
        entry.label: _classify_member(entry) if entry.counts_as_member else _classify_other_host(entry, roster)
        for entry in roster.entries
    }
    own = [entry.observed for entry in roster.entries if entry.observed and entry.relation is Relation.SAME]
    voters = {entry.label for entry in roster.voters}
    return ClusterState(
        {label: state for label, state in states.items() if state},
        frozenset(entry.label for entry in roster.entries if entry.counts_as_member and entry.label not in voters),
        tuple(sorted({alarm.kind for host in own if host.local is not None for alarm in host.local.alarms})),
        without_data=frozenset(
            entry.label for entry in roster.entries if entry.observed and runs_without_data(entry.observed)
        ),
        may_lack_members=roster.may_lack_members,
        hosts_with_other_etcd=tuple(
            entry.label for entry in roster.entries if entry.observed and list_other_etcd_listeners(entry.observed)
        ),
    )


def _classify_other_host(entry: RosterEntry, roster: Roster) -> str:
    if entry.relation is Relation.REMOVED:
        return REMOVED_EARLIER
    if entry.observed is not None and is_staging_path(entry.observed.data.path):
        return ""  # An unfinished restore has only prepared this data.
    # A second inventory host for a member's machine, such as a DNS host, only seems to have a copy of the data.
    is_other_cluster = entry.observed is not None and entry.observed.data.cluster_id != roster.member_list.cluster_id
    return IN_OTHER_CLUSTER if entry.relation is Relation.FOREIGN and is_other_cluster else ""


def _classify_member(entry: RosterEntry) -> str:
    if entry.observed is None or entry.may_run_elsewhere:
        return UNKNOWN
    local, is_running = entry.observed.local, entry.observed.process is not None
    if local is None:
        return UNKNOWN if is_running or runs_outside_service(entry.observed) else STOPPED
    if local.healthy and entry.relation is Relation.SAME:
        return HEALTHY
    if local.denied:
        return UNKNOWN
    return NOT_HEALTHY if is_running else STOPPED
