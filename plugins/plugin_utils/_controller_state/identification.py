# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identify a cluster, so that a plan and a status find the same directories for it."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ...module_utils._core.address import bracketed, is_host
from ...module_utils._core.identity import peer_addresses
from ...module_utils._core.model import ObservedHost
from .._desired.tls import inventory_address
from .._desired.variables import MemberLocation, MemberSpec, ObservedHosts, cluster_identity
from .ownership_evidence import NamedCluster


def identify_cluster(
    name: str,
    members: t.Sequence[MemberSpec | MemberLocation],
    observed: ObservedHosts,
    inventory_files: t.Iterable[str],
    other_hosts: t.Iterable[str] = (),
) -> NamedCluster:
    """Return the identity that is compared with the recorded owners of directories."""
    configured = peer_addresses(
        f"http://{bracketed(inventory_address(member))}:{member.peer_port}"
        for member in members
        if is_host(inventory_address(member))
    )
    return NamedCluster(
        **dataclasses.asdict(cluster_identity(members, observed)),
        cluster=name,
        inventories=tuple(sorted({os.path.basename(path) for path in inventory_files if path})),
        configured=configured,
        is_empty=not any(has_served(observed[member.host]) for member in members),
        other_hosts=frozenset(other_hosts),
    )


def has_served(host: ObservedHost) -> bool:
    """Return whether a host proves that its cluster has had a quorum. The data of a failed bootstrap does not."""
    has_joined = host.data.initialised and host.files.bootstrap is None
    return not host.unused and (has_joined or bool(host.local is not None and host.local.members))
