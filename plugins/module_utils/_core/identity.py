# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which cluster something belongs to: a directory, a snapshot, an entry in a repository.

Names do not tell. Most clusters are called ``etcd``, and so are many members.
"""

from __future__ import annotations

import dataclasses
import typing as t
from urllib.parse import urlsplit

from .address import is_loopback

# What every server has that etcd has started without settings.
_UNCONFIGURED = "cdf818194e3a8c32"


@dataclasses.dataclass(frozen=True)
class Identity:
    """What a cluster is known by.

    ``ids`` are its cluster IDs, the present one first: each restore gives it another. ``addresses`` are where members
    reach each other, with ports: a host may have members of several clusters. ``members`` are their names.
    """

    ids: t.Tuple[str, ...] = ()
    addresses: t.Tuple[str, ...] = ()
    members: t.Tuple[str, ...] = ()

    @property
    def label(self) -> str:
        """For people: the present ID, and the members."""
        return ", ".join([*self.ids[:1], *self.members])

    def is_same(self, other: Identity) -> bool | None:
        """Whether both are the same cluster; ``None`` if that is unknown.

        IDs decide. Without them, as before the first start or after all data was lost, a common address does. New
        machines may have other addresses, so common names of members leave it open.
        """
        if self.ids and other.ids:
            return not set(self.ids).isdisjoint(other.ids)
        if not set(self.addresses).isdisjoint(other.addresses):
            return True
        comparable = (self.addresses and other.addresses) or (self.members and other.members)
        return None if not comparable or not set(self.members).isdisjoint(other.members) else False


def own_among(cluster: Identity, kept: t.Iterable[Identity]) -> list[Identity]:
    """Whose backups are those of a cluster, from all that are kept: of one, or of several that it may be.

    A cluster that has lost its data has no ID. If nothing has its addresses, either, the names of its members count.
    """
    clusters: list[Identity] = []
    for each in kept:
        same = [other for other in clusters if other.is_same(each) or other == each]
        clusters = [*(other for other in clusters if other not in same), _joined([*same, each])]
    sure = [other for other in clusters if cluster.is_same(other)]
    if cluster.ids:
        return [_joined([cluster, *sure])]
    return sure or [other for other in clusters if cluster.is_same(other) is None]


def _joined(parts: t.Sequence[Identity]) -> Identity:
    """Parts of one cluster: some remember IDs from before it was restored."""
    fields = (field.name for field in dataclasses.fields(Identity))
    return Identity(
        *(tuple(dict.fromkeys(value for part in parts for value in getattr(part, name))) for name in fields)
    )


def known_ids(ids: t.Iterable[str]) -> t.Tuple[str, ...]:
    """Those that no other cluster has, each once."""
    return tuple(cluster_id for cluster_id in dict.fromkeys(ids) if cluster_id not in ("", _UNCONFIGURED))


def peer_addresses(urls: t.Iterable[str]) -> t.Tuple[str, ...]:
    """``HOST:PORT`` for each peer URL that others can use."""
    parts = [urlsplit(url) for url in urls]
    return tuple(dict.fromkeys(part.netloc.lower() for part in parts if not is_loopback(part.hostname or "localhost")))
