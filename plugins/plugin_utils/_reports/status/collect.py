# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the status of each cluster from what a play has observed on its hosts."""

from __future__ import annotations

import functools
import typing as t

from ..._ansible.hosts import PlayHost, VariablesOf, play_hosts
from ..._ansible.inventory_addresses import find_hosts_by_address
from .status import ClusterStatus, cluster_status


def build_cluster_statuses(
    hosts: t.Sequence[str],
    variables: t.Mapping[str, t.Any],
    variables_of: VariablesOf | None = None,
) -> tuple[ClusterStatus, ...]:
    """Group ``hosts`` by cluster name, and return each cluster's status, in the order of the clusters' first hosts.

    A cluster is left out if none of its hosts is in the play.

    :param variables_of: returns the variables of a host. The default reads ``hostvars``.
    """
    selected = set(map(str, variables["ansible_play_hosts_all"]))
    clusters: dict[str, list[PlayHost]] = {}
    for play_host in play_hosts(hosts, variables, variables_of, for_status=True):
        clusters.setdefault(play_host.known.cluster, []).append(play_host)
    return tuple(
        cluster_status(
            name,
            {host.known.host: host.observed for host in members if host.observed is not None},
            {host.known.host: host.absent for host in members if host.observed is None},
            {host.known.host: host.known.name for host in members},
            {host.known.host: host.performance for host in members if host.performance is not None},
            functools.partial(find_hosts_by_address, variables),
        )
        for name, members in clusters.items()
        if any(host.known.host in selected for host in members)
    )
