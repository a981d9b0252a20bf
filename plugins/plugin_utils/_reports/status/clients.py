# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarize the clients of a cluster in one line. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.model import ObservedHost
from ..._planner.clients.connected import NameAddresses, count_unlisted, describe_clients, list_clients


def summarize_clients(
    observed: t.Mapping[str, ObservedHost], absent: t.Iterable[str], name_addresses: NameAddresses
) -> str:
    """Name the connected clients with their total number of connections, and the hosts whose clients are unknown.

    The result is an empty string if the clients of no server are known.
    """
    known = [each.clients for each in observed.values() if each.clients is not None]
    if not known:
        return ""
    clients = list_clients(observed)
    total = sum(client.connections for client in clients) + sum(each.unlisted_connections for each in known)
    names = describe_clients(clients, name_addresses, unlisted=count_unlisted(observed.values()))
    summary = f"{names} ({total:,} connection{'' if total == 1 else 's'})" if names else "none connected"
    hidden = [host for host, each in observed.items() if each.clients is None and each.service.main_pid]
    unknown = ", ".join([*hidden, *absent])
    return f"{summary}; unknown for {unknown}" if unknown else summary
