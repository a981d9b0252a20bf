# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Point a cluster's SRV records at its members after a restore or a failover. This module does no I/O.

Unless the user has declared a replacement, the records must already list a host of the inventory. A repeated drill,
which replaces only the previous drill, therefore leaves the original's records alone.
"""

from __future__ import annotations

import typing as t

from ..names.served_names import ServedName, list_served_targets, parse_served_names, replace_targets, withdraw_peers
from ..names.usage import Usage, format_peer, peers_in_urls
from .record_guard import Served
from .retention import clusters_of, owns_any


class Publication(t.NamedTuple):
    """The configuration to serve, and whether its SRV records still differ from the members of the recovery."""

    config: str
    is_outdated: bool


def publish_restored_members(served: Served, desired_config: str, desired_hosts: str, usage: Usage) -> Publication:
    """Make the SRV records of each replaced cluster list exactly the restored members, and keep all addresses."""
    desired = parse_served_names(desired_config, desired_hosts).values()
    restored_peers = peers_in_urls(usage.intent.restored_peer_urls)
    restored_clusters, other_peers = set(), set()
    for member in desired:
        for target in (target for target in member.targets if target.is_for_peers):
            if any(format_peer(host, target.port) in restored_peers for host in (member.name, *member.addresses)):
                restored_clusters.add(target.cluster)
            else:
                other_peers.add(format_peer(member.name, target.port))
    before = parse_served_names(served.config, served.hosts).values()
    switched = {cluster for cluster in restored_clusters if _may_switch(cluster, before, usage)}
    kept = clusters_of(member for member in desired if member.name not in usage.intent.absent_names) - switched
    return Publication(
        replace_targets(served.config, withdraw_peers(desired_config, other_peers), switched),
        is_outdated=list_served_targets(served.config, kept) != list_served_targets(desired_config, kept),
    )


def _may_switch(cluster: str, before: t.Iterable[ServedName], usage: Usage) -> bool:
    """Return whether the SRV records lead to the cluster that the recovery has replaced.

    A repeated drill replaces only the previous drill, while the records still lead to the original.
    """
    published = [name for name in before if name.is_published and cluster in name.clusters]
    if usage.intent.is_declared_replacement or not published:
        return True
    return any(owns_any(own, published, lambda name: name.addresses) for own in usage.clusters)
