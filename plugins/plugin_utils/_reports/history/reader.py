# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the host whose WAL is read for the history of each cluster. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.branches import Position
from ....module_utils._core.identity import Identity
from ....module_utils._core.lineage import History, Trace

Log = t.Mapping[str, t.Any]


def choose_readers(logs: t.Mapping[str, Log]) -> dict[str, str]:
    """Map each host to the host whose WAL is read for its cluster.

    :param logs: the return value ``log`` of ``history_info``, which describes the WAL archive, by inventory host.
    """
    clusters: list[list[str]] = []
    # A host without data has no cluster IDs. It is assigned to the first cluster that has its cluster name.
    for host in sorted(logs, key=lambda host: not logs[host]["ids"]):
        own = next((hosts for hosts in clusters if _is_same_cluster(logs[hosts[0]], logs[host])), None)
        if own is None:
            clusters.append([host])
        else:
            own.append(host)
    return {host: reader for hosts in clusters for reader in [_best_reader([*hosts], logs)] for host in hosts}


def _is_same_cluster(one: Log, other: Log) -> bool:
    """Return whether two hosts have the same cluster name and, if both have cluster IDs, share an ID.

    The name is not enough, because two clusters can have the same name.
    """
    comparable = one["ids"] and other["ids"]
    return bool(one["cluster"] == other["cluster"] and not (comparable and set(one["ids"]).isdisjoint(other["ids"])))


def _best_reader(hosts: t.Sequence[str], logs: t.Mapping[str, Log]) -> str:
    """Return the host whose WAL covers the most seconds, among the members of the newest cluster that were not lagging.

    A member was lagging if its position at the end of the period (``reached``) is lower than the position that any of
    the members had ten seconds earlier (``before``).
    """
    history = History(Trace(Identity(tuple(logs[host]["ids"]))) for host in hosts)
    seconds = {logs[host]["cluster_id"]: logs[host]["seconds"] for host in hosts if logs[host]["cluster_id"]}
    newest_id = next(iter(history.newest_first(seconds)), "")
    members = [host for host in hosts if logs[host]["cluster_id"] == newest_id]
    newest = max(_read_position(logs[host], "before") for host in members)
    current = [host for host in members if _read_position(logs[host], "reached") >= newest]
    return max(current, key=lambda host: logs[host]["seconds"])


def _read_position(log: Log, name: str) -> Position:
    """Return the position with this name in a host's ``log``."""
    _id_count, term, index = log[name]
    return Position(log["cluster_id"], term=term, index=index)
