# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the status of each cluster in the play once, and returns it as data."""

from __future__ import annotations

import functools
import os
import time
import typing as t

from ..module_utils._core.model import encode
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.hosts import PlayHost, VariablesOf, play_hosts
from ..plugin_utils._ansible.inventory_addresses import name_addresses
from ..plugin_utils._ansible.inventory_dir import inventory_sources, move_out_of_inventory
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import variables_in
from ..plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ..plugin_utils._reports.status.table import table


class ActionModule(Action):
    """An action that runs once for all clusters, on the controller."""

    _requires_connection = False
    BYPASS_HOST_LOOP = True

    def act(self, arguments: Result, variables: Result) -> Result:
        """Print a status table for each cluster, and return the tables in ``msg`` and their data in ``clusters``.

        The status ``file`` is not written here. But if Ansible would parse that path as an inventory, the result has a
        warning, or the legacy path ``DIR/NAME`` is moved to ``DIR/.etcd/NAME``, see ``move_out_of_inventory``.
        """
        variables_of = variables_in(self._task, self._templar, variables["hostvars"])
        clusters = statuses([str(host) for host in arguments["hosts"]], variables, variables_of)
        text = "\n\n".join(table(cluster, time.time()) for cluster in clusters)
        show(text)
        paths = {os.path.expanduser(arguments["file"]): "etcd_status_file"} if arguments["file"] else {}
        _notes, warnings = move_out_of_inventory(paths, inventory_sources(variables), check_mode=self._task.check_mode)
        return {
            "changed": False,
            "msg": text,
            "clusters": [encode(cluster) for cluster in clusters],
            **({"warnings": warnings} if warnings else {}),
        }


def statuses(
    hosts: t.Sequence[str],
    variables: t.Mapping[str, t.Any],
    variables_of: VariablesOf | None = None,
) -> tuple[ClusterStatus, ...]:
    """Group ``hosts`` by cluster name, and return each cluster's status, in the order of the clusters' first hosts.

    A cluster is left out if none of its hosts is in the play. A status is built from the hosts' earlier observations
    and performance measurements, and includes the reason why each unobserved host is absent.

    :param variables: the variables of the task.
    :param variables_of: returns the variables of a host. The default reads ``hostvars``.
    :raises InvalidInput: a host is not in the inventory, or its cluster is unknown.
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
            functools.partial(name_addresses, variables),
        )
        for name, members in clusters.items()
        if any(host.known.host in selected for host in members)
    )
