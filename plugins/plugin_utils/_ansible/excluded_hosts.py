# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the hosts that ``--limit`` hides from a role whose ``etcd_hosts`` are the hosts of the play."""

from __future__ import annotations

import typing as t

from .compat import list_hosts_without_limit
from .hosts import PlayHost, VariablesOf, play_hosts
from .task_variables import variables_used_by

_LIMITED_LISTS = frozenset({"ansible_play_hosts_all", "ansible_play_hosts", "ansible_play_batch"})


def with_excluded_hosts(
    hosts: t.Sequence[PlayHost],
    clusters: t.Collection[str],
    task: t.Any,
    variables: t.Mapping[str, t.Any],
    variables_of: VariablesOf,
) -> tuple[PlayHost, ...]:
    """Return the hosts, followed by the hosts of these clusters that the play would have without ``--limit``.

    :raises InvalidInput: the cluster of an excluded host is unknown.
    """
    if not clusters or "ansible_limit" not in variables:
        return tuple(hosts)
    if _LIMITED_LISTS.isdisjoint(variables_used_by(["__etcd_hosts"], variables)):
        return tuple(hosts)
    selected = set(map(str, variables["ansible_play_hosts_all"]))
    excluded = [name for name in list_hosts_without_limit(task, variables["hostvars"]) if name not in selected]
    return (*hosts, *(host for host in play_hosts(excluded, variables, variables_of) if host.known.cluster in clusters))
