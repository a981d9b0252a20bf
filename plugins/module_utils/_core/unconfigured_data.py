# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define what a host shows about a member's data for which it has no server, as on a new machine with a kept disk."""

from __future__ import annotations

import dataclasses
import typing as t


@dataclasses.dataclass(frozen=True)
class ServerAtStoredUrl:
    """A server that answers at the peer URL that the data lists for a member.

    :ivar cluster_id: empty if the server requires a client certificate that the host does not have.
    :ivar certificate: without a ``cluster_id``, the server's certificate in PEM format, if the handshake has shown it.
    """

    member_id: str
    member_name: str
    url: str
    ip_addresses: t.Tuple[str, ...] = ()
    cluster_id: str = ""
    certificate: str = ""


@dataclasses.dataclass(frozen=True)
class UnconfiguredData:
    """A member's data that nothing on its host runs or names.

    :ivar cluster_version: the cluster version in the database; empty if it is unknown.
    :ivar client_urls: the client URLs that the member has last published.
    :ivar is_kept: whether the data belongs to the inventory's cluster. Only the planner sets this field.
    """

    cluster_version: str = ""
    client_urls: t.Tuple[str, ...] = ()
    servers: t.Tuple[ServerAtStoredUrl, ...] = ()
    is_kept: bool = False
