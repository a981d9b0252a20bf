# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Distinguish separate clusters that run with the same cluster ID.

``etcdutl snapshot restore`` without options gives every host the same cluster ID and the same member ID, and so does
the default configuration of a package. ``--force-new-cluster`` keeps both IDs. Only the member lists show that such
servers are in separate clusters.
"""

from __future__ import annotations

import typing as t

from ....module_utils._core.identity import known_ids
from ....module_utils._core.model import ObservedHost

# The ID and the peer URLs of a member.
_Entry = tuple[str, frozenset[str]]


class _View(t.NamedTuple):
    """What a server with a quorum reports about its cluster. ``own`` is the server's entry in the member list."""

    cluster_id: str
    own: _Entry | None
    leader: _Entry | None
    members: frozenset[_Entry]


def group_by_cluster(
    observed: t.Mapping[str, ObservedHost], peer_urls: t.Collection[t.Collection[str]] = ()
) -> list[list[str]]:
    """Group the hosts whose servers have a quorum by the cluster that they are in. Other hosts are in no group.

    Groups and their hosts keep the order of ``observed``.

    :param peer_urls: the desired peer URLs of each host. If a single member is listed with the URLs of one host, other
        hosts with the same member have a copy of its data. They stay in the group, and are refused as copies.
        Otherwise, as without ``peer_urls``, single-member servers with the same IDs are separate clusters.
    """
    views = {host: view for host, each in observed.items() for view in [_read_server_view(each)] if view is not None}
    homes = {frozenset(urls) for urls in peer_urls}
    groups: list[list[str]] = []
    for host, view in views.items():
        joined = [group for group in groups if any(_is_one_cluster(view, views[other], homes) for other in group)]
        merged = {host, *(other for group in joined for other in group)}
        groups = [group for group in groups if group not in joined] + [[other for other in views if other in merged]]
    return sorted(groups, key=lambda group: list(views).index(group[0]))


def label_clusters(observed: t.Mapping[str, ObservedHost]) -> dict[str, str]:
    """Return a label for each host. Hosts are in one cluster if they have the same cluster ID and the same label."""
    groups = group_by_cluster(observed)
    labels = {host: group[0] for group in groups for host in group}
    ids = {host: (each.data.cluster_id, each.data.member_id) for host, each in observed.items()}
    for host in [host for host in observed if host not in labels]:
        cluster_id = ids[host][0]
        if not known_ids([cluster_id]) and list(ids.values()).count(ids[host]) > 1:
            labels[host] = host
        else:
            labels[host] = next((group[0] for group in groups if ids[group[0]][0] == cluster_id), "")
    return labels


def _read_server_view(observed: ObservedHost) -> _View | None:
    """Return what a host's server reports about its cluster, or ``None`` if the server is down or has no quorum."""
    local = observed.local
    if local is None or local.status is None or local.members is None:
        return None
    entries = {member.id: (member.id, frozenset(member.peer_urls)) for member in local.members}
    own, leader = entries.get(local.status.member_id), entries.get(local.status.leader_id)
    return _View(local.status.cluster_id, own, leader, frozenset(entries.values()))


def _is_one_cluster(first: _View, second: _View, homes: t.Container[frozenset[str]]) -> bool:
    """Return whether two servers may be in one cluster.

    Hosts are not observed at the same instant, so the members or the leader may have changed in between.

    :param homes: the desired peer URLs of each host.
    """
    if first.cluster_id != second.cluster_id:
        return False
    if first.own is None or second.own is None:  # a member that has just been removed
        return bool(known_ids([first.cluster_id]))
    if first.own[0] == second.own[0]:
        return first.members == second.members and (len(first.members) > 1 or first.own[1] in homes)
    list_each_other = first.own[0] in dict(second.members) and second.own[0] in dict(first.members)
    return list_each_other or first.leader == second.leader
