# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which host reads the log of each cluster. Pure."""

from __future__ import annotations

import typing as t

Log = t.Mapping[str, t.Any]


def readers_of(logs: t.Mapping[str, Log]) -> dict[str, str]:
    """For each host, the one that reads the log of its cluster: whose member was not behind, and that has most of it.

    :param logs: how much each host has, as ``history_info`` returns it.
    """
    clusters: list[list[str]] = []
    # A host without data has no IDs. It is in the first cluster of its name.
    for host in sorted(logs, key=lambda host: not logs[host]["ids"]):
        own = next((hosts for hosts in clusters if _is_same(logs[hosts[0]], logs[host])), None)
        if own is None:
            clusters.append([host])
        else:
            own.append(host)
    return {host: reader for hosts in clusters for reader in [_reader([*hosts], logs)] for host in hosts}


def _is_same(one: Log, other: Log) -> bool:
    """Two clusters can have one name."""
    comparable = one["ids"] and other["ids"]
    return bool(one["cluster"] == other["cluster"] and not (comparable and set(one["ids"]).isdisjoint(other["ids"])))


def _reader(hosts: t.Sequence[str], logs: t.Mapping[str, Log]) -> str:
    newest = max(logs[host]["before"] for host in hosts)
    return max((host for host in hosts if logs[host]["reached"] >= newest), key=lambda host: logs[host]["seconds"])
