# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell a mistake in the connection options from an outage, and find out which member an endpoint leads to."""

from __future__ import annotations

import contextlib
import typing as t

from .._core.errors import ClientError, ForVoters, Unavailable, Unreachable, not_a_member_error
from .._machine.waiting import map_in_parallel
from .client import Client


def is_connection_mistake(error: ClientError) -> bool:
    """Return whether a request for the status or the members has failed for a reason that waiting does not remove."""
    return not isinstance(error, (ForVoters, Unavailable, Unreachable))


def find_connection_mistake(clients: t.Sequence[Client]) -> ClientError | None:
    """Return the error that shows why no endpoint is usable, such as a wrong CA, or ``None`` if waiting may help."""
    errors = [error for error in map_in_parallel(_try_access, clients) if error is not None]
    mistakes = [error for error in errors if is_connection_mistake(error)]
    # A single stray endpoint must not hide that all other endpoints are down.
    if mistakes and len(errors) == len(clients) and 2 * len(mistakes) >= len(clients):
        return mistakes[0]
    return None


def require_access(clients: t.Sequence[Client]) -> None:
    """Raise the error of ``find_connection_mistake``, if there is any."""
    mistake = find_connection_mistake(clients)
    if mistake is not None:
        raise mistake


def _try_access(client: Client) -> ClientError | None:
    """Read the server's status and its own copy of the member list, and return the error, if there is any."""
    try:
        client.verify_cluster(client.status().cluster_id)
        client.members(linearizable=False)
    except ClientError as error:
        return error
    return None


def identify_member(endpoint: str, connect: t.Callable[[str], Client]) -> str:
    """Return the ID of the member that two simultaneous connections to an endpoint reach.

    :raises NotAMember: the endpoint is a gRPC proxy, or the connections reach different members.
    :raises ClientError: the endpoint returns no status, or belongs to another cluster.
    """
    with contextlib.closing(connect(endpoint)) as first, contextlib.closing(connect(endpoint)) as second:
        status = first.status()
        first.verify_cluster(status.cluster_id)
        if first.is_proxy():
            raise not_a_member_error(endpoint, "a gRPC proxy")
        require_same_member(second, status.member_id)
    return status.member_id


def require_same_member(client: Client, member_id: str) -> None:
    """Check that a client reaches the member that an earlier connection to its endpoint has reached."""
    if client.status().member_id != member_id:
        raise not_a_member_error(client.endpoint, "a load balancer")
