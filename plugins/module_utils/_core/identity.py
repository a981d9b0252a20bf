# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which cluster a directory, a snapshot or an entry in a backup repository belongs to.

Names are not enough to decide this: most clusters are called ``etcd``, and so are many members.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .address import is_loopback, parse_url

# The cluster ID of every etcd server that was started with the default settings.
_DEFAULT_CLUSTER_ID = "cdf818194e3a8c32"


@dataclasses.dataclass(frozen=True)
class Identity:
    """The values that identify a cluster.

    :param ids: the cluster IDs, with the current ID first. Each restore gives a cluster a new ID.
    :param addresses: the members' peer addresses. They include the port, because a host may run members of several
        clusters.
    :param members: the members' names.
    """

    ids: t.Tuple[str, ...] = ()
    addresses: t.Tuple[str, ...] = ()
    members: t.Tuple[str, ...] = ()

    @property
    def label(self) -> str:
        """The current cluster ID, if known, and the member names as one comma-separated list, for messages."""
        return ", ".join([*self.ids[:1], *self.members])

    def is_same(self, other: Identity) -> bool | None:
        """Return whether both identities describe the same cluster, or ``None`` if that is unknown.

        IDs are missing before the first start and after all data was lost. A shared member name alone leaves the answer
        unknown, because new machines may have other addresses.
        """
        if self.ids and other.ids:
            return not set(self.ids).isdisjoint(other.ids)
        if not set(self.addresses).isdisjoint(other.addresses):
            return True
        comparable = (self.addresses and other.addresses) or (self.members and other.members)
        return None if not comparable or not set(self.members).isdisjoint(other.members) else False


def known_ids(ids: t.Iterable[str]) -> t.Tuple[str, ...]:
    """Return the cluster IDs without duplicates, empty strings and the ID that all unconfigured servers share."""
    return tuple(cluster_id for cluster_id in dict.fromkeys(ids) if cluster_id not in ("", _DEFAULT_CLUSTER_ID))


def peer_addresses(urls: t.Iterable[str]) -> t.Tuple[str, ...]:
    """Return the distinct ``HOST:PORT`` of the peer URLs in lower case, except URLs with a loopback host or no host."""
    parts = [parse_url(url) for url in urls]
    return tuple(dict.fromkeys(part.netloc.lower() for part in parts if not is_loopback(part.host or "localhost")))
