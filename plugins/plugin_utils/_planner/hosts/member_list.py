# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the most reliable member list that the hosts of a cluster show."""

from __future__ import annotations

import dataclasses
import enum
import typing as t

from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.model import Member, ObservedHost
from ..._desired.variables import observed_cluster_id


class ListSource(enum.Enum):
    """Where a member list comes from."""

    QUORUM = "a linearizable read"
    SERVER = "the copy of a server without a quorum"
    WAL = "the newest WAL, if any, which has neither names nor roles"


@dataclasses.dataclass(frozen=True)
class MemberList:
    """The members of a cluster. ``cluster_id`` is empty if it is unknown."""

    members: tuple[Member, ...]
    source: ListSource
    cluster_id: str = ""

    @property
    def is_current(self) -> bool:
        """Whether a quorum has confirmed the list, which proves that any other member was removed."""
        return self.source is ListSource.QUORUM

    @property
    def named_members(self) -> tuple[Member, ...]:
        """The members if a server has listed them with their names and roles, and otherwise no members."""
        return () if self.source is ListSource.WAL else self.members


def find_member_list(observed: t.Sequence[ObservedHost]) -> MemberList:
    """Return the member list of the hosts' cluster. If several clusters have a quorum, the first host decides."""
    hosts = [host for host in observed if not host.unused] or observed
    for host in hosts:
        if host.local is not None and host.local.members:
            return MemberList(host.local.members, ListSource.QUORUM, observed_cluster_id(host))
    cluster_id = _choose_cluster_id(hosts)
    own = [host for host in hosts if observed_cluster_id(host) in ("", cluster_id)]
    members = find_last_known_members(own) or listed_members(own)  # a server may withhold its status
    if members:
        return MemberList(members, ListSource.SERVER, cluster_id)
    return MemberList(list_members_in_wal(own), ListSource.WAL, cluster_id)


def find_last_known_members(observed: t.Iterable[ObservedHost]) -> tuple[Member, ...] | None:
    """Return the last known member list of the running server with the highest applied index, or ``None``."""
    lists = [
        (local.status.raft_applied_index, local.last_known)
        for local in (host.local for host in observed)
        if local is not None and local.last_known is not None and local.status is not None
    ]
    return max(lists, key=lambda pair: pair[0])[1] if lists else None


def list_members_in_wal(observed: t.Iterable[ObservedHost]) -> tuple[Member, ...]:
    """Return the members in the newest WAL. The result is empty if no WAL was read."""
    newest = max(
        (host.data for host in observed), key=lambda data: (data.last_term, data.last_index or 0), default=None
    )
    return tuple(Member(member_id, "", urls) for member_id, urls in newest.peer_urls.items()) if newest else ()


def max_learners(environment: t.Mapping[str, str]) -> int:
    """Return how many learners a server with this environment accepts."""
    value = environment.get("ETCD_MAX_LEARNERS") or environment.get("ETCD_EXPERIMENTAL_MAX_LEARNERS") or "1"
    return int(value) if value.isdecimal() else 1


def _choose_cluster_id(observed: t.Sequence[ObservedHost]) -> str:
    """Return the cluster ID of a running server if possible, and avoid the IDs from before a restore."""
    former_ids = {cluster_id for host in observed for cluster_id in host.data.former_ids}
    hosts = sorted(observed, key=lambda host: (host.local is None, observed_cluster_id(host) in former_ids))
    return next(filter(None, map(observed_cluster_id, hosts)), "")
