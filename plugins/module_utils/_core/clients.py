# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a host observes of a server's clients. The module ``server_info`` documents each field."""

from __future__ import annotations

import dataclasses
import typing as t


@dataclasses.dataclass(frozen=True)
class ObservedClient:
    """The connections of one local process, or of one remote address, to one address of a server."""

    address: str
    server_address: str
    server_port: int
    connections: int = 1
    local: bool = False
    command: str = ""
    unit: str = ""
    container: str = ""
    host: str = ""


@dataclasses.dataclass(frozen=True)
class ObservedClients:
    """The clients of a host's server, and the processes of the host that are clients of the other members."""

    incoming: t.Tuple[ObservedClient, ...] = ()
    outgoing: t.Tuple[ObservedClient, ...] = ()
    own_destinations: t.Tuple[str, ...] = ()
    unlisted: int = 0
    unlisted_connections: int = 0
    dependents: t.Tuple[str, ...] = ()
