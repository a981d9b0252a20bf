# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whole endpoints and clusters, and ask whichever server answers."""

from __future__ import annotations

import contextlib
import typing as t

from .._core.errors import (
    ClientError,
    ForVoters,
    InvalidInput,
    OtherCluster,
    PermissionDenied,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from .._core.model import Alarm, Member, ObservedEndpoint
from .._machine.waiting import in_parallel
from .client import Client, connect
from .gateway import not_etcd
from .transport import Connection

_DENIED = (PermissionDenied, Unauthenticated)
# Passwords are slow to verify by intention, and take seconds where a machine is busy.
_PATIENCE = 4


class _EndpointReader:
    """Reads one server and collects its ``problems``. Once ``silent``, it sends no more requests."""

    def __init__(self, endpoint: str) -> None:
        self._endpoint = endpoint
        self.problems: list[str] = []
        self.silent = False
        self.denied = False

    def read(self, request: t.Callable[[], _Read]) -> _Read | None:
        if self.silent:
            return None
        try:
            try:
                return request()
            except (AttributeError, TypeError, ValueError) as error:
                raise not_etcd(self._endpoint, "requests") from error
        except ForVoters:
            self.silent = True  # learners accept no logins
            return None
        except ClientError as error:
            if error.message not in self.problems:
                self.problems.append(error.message)
            self.silent = isinstance(error, (Unauthenticated, Unavailable, Unreachable))
            self.denied = self.denied or isinstance(error, _DENIED)
            return None


def check_endpoint(client: Client, *, timeout: float = 1.5, peers: bool = False) -> ObservedEndpoint:
    """Read health, versions, status, members and alarms of a server, in up to six requests of ``timeout`` seconds each.
    One that is healthy may take longer with the others, since it has to log in for them.

    Never raises a ``ClientError``: failures are described in ``problem``, including a server of another cluster. A
    learner returns neither members nor alarms, a server without a leader only its own copy of the member list. A
    CORRUPT alarm makes the member that has it unhealthy, and also every server whose alarms cannot be read.

    :param peers: ask the leader which members it does not reach.
    """
    try:
        healthy, reason = client.healthy(timeout=timeout)
    except ClientError as error:
        denied = isinstance(error, _DENIED)
        return ObservedEndpoint(endpoint=client.endpoint, healthy=False, problem=error.message, denied=denied)
    reader = _EndpointReader(client.endpoint)
    if healthy:
        timeout *= _PATIENCE
    else:
        reader.problems.append(f"{client.endpoint} is not healthy: {reason}.")
    versions = reader.read(lambda: client.versions(timeout=timeout))
    status = reader.read(lambda: client.status(timeout=timeout))
    if status is not None:
        try:
            client.verify_cluster(status.cluster_id)
        except OtherCluster as error:
            # Whether it is healthy does not matter to the expected cluster.
            return ObservedEndpoint(endpoint=client.endpoint, healthy=False, problem=error.message, denied=True)
    members: tuple[Member, ...] | None = None
    last_known: tuple[Member, ...] | None = None
    alarms: tuple[Alarm, ...] | None = None
    if status is None or (status.leader_id and not status.is_learner):
        members = reader.read(lambda: client.members(timeout=timeout))
        alarms = reader.read(lambda: client.alarms(timeout=timeout))
    elif not status.is_learner:
        last_known = reader.read(lambda: client.members(linearizable=False, timeout=timeout))
    if healthy and status is not None and alarms is not None:
        healthy = Alarm(status.member_id, "CORRUPT") not in alarms
        reader.problems += [] if healthy else [f"{client.endpoint} has the alarm CORRUPT."]
    elif healthy:
        reader.silent = False  # health checks need no credentials
        healthy, reason = reader.read(lambda: client.healthy(timeout=timeout, strict=True)) or (False, "")
        reader.problems += [f"{client.endpoint} is not healthy: {reason}."] if reason else []
    silent_peers: tuple[str, ...] = ()
    if peers and healthy and status is not None and status.leader_id == status.member_id and len(members or ()) > 1:
        with contextlib.suppress(ClientError):
            silent_peers = client.silent_peers(timeout=timeout)
    return ObservedEndpoint(
        endpoint=client.endpoint,
        healthy=healthy,
        problem=" ".join(reader.problems),
        versions=versions,
        status=status,
        members=members,
        alarms=alarms or (),
        last_known=last_known,
        denied=reader.denied,
        silent_peers=silent_peers,
    )


def check_endpoints(clients: t.Iterable[Client], *, timeout: float = 1.5) -> tuple[ObservedEndpoint, ...]:
    """``check_endpoint`` for all clients in parallel; results are in the same order."""
    return tuple(in_parallel(lambda client: check_endpoint(client, timeout=timeout), clients))


class ObservedCluster(t.NamedTuple):
    """A cluster's endpoints and members. ``linearizable``: ``members`` is not just one server's own copy."""

    observed: tuple[ObservedEndpoint, ...]
    members: tuple[Member, ...] | None = None
    linearizable: bool = False


class ClusterClient:
    """Observes a cluster repeatedly over the same connections.

    :param endpoints: client URLs of some members.
    :param client_of: creates the client for an endpoint.
    :param whole: also observe members that are not in ``endpoints``.
    """

    def __init__(self, endpoints: t.Sequence[str], client_of: t.Callable[[str], Client], *, whole: bool = True) -> None:
        self._endpoints = tuple(dict.fromkeys(endpoints))
        self._client_of = client_of
        self._whole = whole
        self._clients: dict[str, Client] = {}
        self._listed: tuple[Member, ...] | None = None

    def client(self, endpoint: str) -> Client:
        """The client for an endpoint, created once.

        :raises InvalidInput: the endpoint is not valid.
        """
        if endpoint not in self._clients:
            self._clients[endpoint] = self._client_of(endpoint)
        return self._clients[endpoint]

    def observe(self, *, timeout: float = 1.5) -> ObservedCluster:
        """Check the endpoints, then all members that have not answered there, each in parallel.

        Without a quorum, ``members`` is a server's own copy. If no server returns one, the members of the previous call
        are checked: the given server may have left the cluster since.

        :raises InvalidInput: one of the endpoints is not valid.
        """
        initial_clients = [self.client(endpoint) for endpoint in self._endpoints]
        observed = check_endpoints(initial_clients, timeout=timeout)
        members, linearizable = next((answer.members for answer in observed if answer.members is not None), None), True
        if members is None:
            members, linearizable = self._own_list(initial_clients, observed, timeout), False
        listed = self._listed if members is None else members
        if not self._whole or listed is None:
            return ObservedCluster(observed, members, linearizable and members is not None)
        queried = {client.endpoint for client in initial_clients}
        answered = {answer.status.member_id for answer in observed if answer.status is not None}
        others = []
        for member in listed:
            urls = [url.rstrip("/") for url in member.client_urls]
            if urls and member.id not in answered and not queried.intersection(urls):
                with contextlib.suppress(InvalidInput):
                    others.append(self.client(urls[0]))
        observed += check_endpoints(others, timeout=timeout)
        if not linearizable:
            member_list = next((answer.members for answer in observed if answer.members is not None), None)
            members, linearizable = member_list or members, member_list is not None
        self._listed = members or self._listed
        return ObservedCluster(observed, members, linearizable)

    def close(self) -> None:
        """Close all connections."""
        for client in self._clients.values():
            client.close()

    def _own_list(
        self, clients: t.Sequence[Client], observed: t.Sequence[ObservedEndpoint], timeout: float
    ) -> tuple[Member, ...] | None:
        for client, endpoint in zip(clients, observed):
            if endpoint.status is not None and not endpoint.status.is_learner:
                with contextlib.suppress(ClientError):
                    return client.members(linearizable=False, timeout=timeout)
        return None


def require_endpoints(endpoints: t.Collection[str]) -> None:
    """:raises InvalidInput: there is none."""
    if not endpoints:
        raise InvalidInput("endpoints is empty.", remedy="Set endpoints.")


def cluster_client_of(params: t.Mapping[str, t.Any], connection: Connection, *, whole: bool = True) -> ClusterClient:
    """The cluster client for a module's options (``connection_spec``)."""
    transport = params["transport"]
    return ClusterClient(params["endpoints"], lambda url: connect(url, connection, transport=transport), whole=whole)


def on_any(clients: t.Sequence[Client], request: t.Callable[[Client], _Read]) -> _Read:
    """Try ``request`` with one client after the other until a server serves it. It must be idempotent.

    :raises ClientError: no server could serve it, or one rejected it.
    """
    failures: list[ClientError] = []
    for client in clients:
        try:
            return request(client)
        except (ForVoters, OtherCluster, Unauthenticated, Unavailable, Unreachable) as error:
            failures.append(error)
    # One server may have a wrong certificate. If no other answers, that explains more than a missing answer.
    raise next((error for error in failures if isinstance(error, Unauthenticated)), failures[-1])


_Read = t.TypeVar("_Read")
