# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which records a DNS host must go on serving. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ..names.served_names import ServedName
from ..names.usage import ClusterUsage, Usage

# Returns the addresses of a name, including a name whose addresses another DNS server has.
Locate = t.Callable[[ServedName], t.Sequence[str]]


@dataclasses.dataclass(frozen=True)
class Retention:
    """The names that cannot simply be removed.

    :param used: names that a member's URL contains.
    :param uncertain: names of this inventory's clusters, which a member may use that the run has not seen.
    :param foreign: names of members that this inventory does not know.
    """

    used: tuple[ServedName, ...] = ()
    uncertain: tuple[ServedName, ...] = ()
    foreign: tuple[ServedName, ...] = ()


def classify_dropped(
    dropped: t.Iterable[ServedName],
    before: t.Collection[ServedName],
    after: t.Collection[ServedName],
    usage: Usage,
    locate: Locate,
) -> Retention:
    """Sort the names that would lose their records, and leave out the names that provably no member uses."""
    used, uncertain, foreign = [], [], []
    for served in dropped:
        if served.name in usage.names:
            used.append(served)
        elif served.peer_ports:
            # A host may have been deleted from the inventory, so the other members also show whose record this is.
            members = [other for other in before if other.clusters & served.clusters]
            if served.is_published:  # the withdrawn names may be those of a drill, or of a replaced cluster
                members = [other for other in members if other.is_published]
            owners = [cluster for cluster in usage.clusters if owns_any(cluster, members, locate)]
            if not owners and not _is_any_desired(members, after, locate):
                foreign.append(served)
            elif not owners or not all(cluster.is_complete for cluster in owners):
                uncertain.append(served)
    return Retention(tuple(used), tuple(uncertain), tuple(foreign))


def owns_any(cluster: ClusterUsage, members: t.Sequence[ServedName], locate: Locate) -> bool:
    """Return whether any of the records belongs to a member of the cluster."""
    endpoints = {(address, host.peer_port) for host in cluster.hosts for address in host.addresses}
    return any(member.name in cluster.names or endpoints & _peer_endpoints(member, locate) for member in members)


def _is_any_desired(members: t.Sequence[ServedName], after: t.Collection[ServedName], locate: Locate) -> bool:
    """Return whether any of the members still has records, under its present name or under a new name."""
    names = {served.name for served in after}
    if any(member.name in names for member in members):
        return True
    endpoints = {endpoint for served in after for endpoint in _peer_endpoints(served, locate)}
    return any(endpoints & _peer_endpoints(member, locate) for member in members)


def _peer_endpoints(served: ServedName, locate: Locate) -> set[tuple[str, int]]:
    """Return the addresses and ports at which the members with this name listen for their peers."""
    return {(address, port) for port in served.peer_ports for address in locate(served)}


def may_prove_ownership_later(before: t.Iterable[ServedName], after: t.Iterable[ServedName], usage: Usage) -> bool:
    """Return whether a later call in this run may find that foreign names belong to a cluster that leaves DNS.

    The result is false if the records of a further cluster are added, so that no cluster starts to depend on the DNS
    host of another inventory.
    """
    is_observation_pending = usage.can_defer and not all(cluster.is_complete for cluster in usage.clusters)
    return is_observation_pending and clusters_of(after) <= clusters_of(before)


def clusters_of(names: t.Iterable[ServedName]) -> set[str]:
    """Return the clusters whose SRV records list any of the names."""
    return {cluster for served in names for cluster in served.clusters}


def find_dependent_hosts(names: t.Collection[str], usage: Usage, is_this_host: t.Callable[[str], bool]) -> list[str]:
    """Return the other hosts that may ask this host for the names, each with the reason in parentheses.

    :param is_this_host: returns whether another host reaches this host at an address.
    """
    dependents = []
    for cluster in usage.clusters:
        if cluster.is_complete and not set(cluster.names).intersection(names):
            continue
        for host in cluster.hosts:
            if host.name == usage.host:
                continue
            if host.nameservers is None and usage.is_site:
                dependents.append(f"{host.name} (its nameservers are unknown)")
            elif address := next(filter(is_this_host, host.nameservers or ()), ""):
                dependents.append(f"{host.name} (uses {address})")
    return dependents
