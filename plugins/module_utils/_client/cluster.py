# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the health and state of endpoints and clusters, and send a request to whichever server answers."""

from __future__ import annotations

import contextlib
import typing as t

from .._core.errors import (
    ClientError,
    ForVoters,
    InvalidInput,
    NotAMember,
    OtherCluster,
    PermissionDenied,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from .._core.model import Alarm, Member, ObservedEndpoint, ProxyEndpoint, Status
from .._machine.waiting import map_in_parallel
from .access import require_access
from .client import Client, connect
from .gateway import not_etcd_error
from .transport import Connection

_DENIED = (PermissionDenied, Unauthenticated)
# Password hashing is slow by design, so a login can take seconds on a busy machine.
_LOGIN_TIMEOUT_FACTOR = 4


class _EndpointReader:
    """A helper that sends requests to one server and collects the errors in ``problems``.

    Once ``silent`` is set, no more requests are sent. ``denied`` means that the server rejected the credentials.
    """

    def __init__(self, endpoint: str) -> None:
        """Store the endpoint, and start with no problems and with ``silent`` and ``denied`` false."""
        self._endpoint = endpoint
        self.problems: list[str] = []
        self.silent = False
        self.denied = False

    def read(self, request: t.Callable[[], _Read]) -> _Read | None:
        """Return the result of ``request``, or ``None`` if it fails."""
        if self.silent:
            return None
        try:
            try:
                return request()
            except (AttributeError, TypeError, ValueError) as error:
                raise not_etcd_error(self._endpoint, "requests") from error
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
    """Read the health, versions, status, members and alarms of a server.

    This takes up to six requests of ``timeout`` seconds each, and some more with ``peers``.

    A ``ClientError`` is never raised. Failures are described in the result's ``problem``.

    A learner returns neither members nor alarms, and a server without a leader returns only its local copy of the
    member list, in ``last_known``.

    :param peers: if the server is a healthy leader with other members, also find the members to which it has no
        connection.
    """
    try:
        healthy, reason = client.healthy(timeout=timeout)
    except ClientError as error:
        denied = isinstance(error, _DENIED)
        return ObservedEndpoint(endpoint=client.endpoint, healthy=False, problem=error.message, denied=denied)
    reader = _EndpointReader(client.endpoint)
    if healthy:
        timeout *= _LOGIN_TIMEOUT_FACTOR
    else:
        reader.problems.append(f"{client.endpoint} is not healthy: {reason}.")
    versions = reader.read(lambda: client.versions(timeout=timeout))
    status = reader.read(lambda: client.status(timeout=timeout))
    if status is not None:
        try:
            client.verify_cluster(status.cluster_id)
        except OtherCluster as error:
            # The health of another cluster's server says nothing about the expected cluster.
            return ObservedEndpoint(endpoint=client.endpoint, healthy=False, problem=error.message, denied=True)
        if versions is None and client.is_proxy(timeout=timeout):
            return _check_proxy(client, status, timeout)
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
    silent_peers: tuple[str, ...] | None = ()
    if peers and healthy and status is not None and status.leader_id == status.member_id and len(members or ()) > 1:
        try:
            silent_peers = client.silent_peers(timeout=timeout)
        except ClientError:
            silent_peers = None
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
        silent_peers=silent_peers or (),
        silent_peers_unknown=silent_peers is None,
    )


def _check_proxy(client: Client, status: Status, timeout: float) -> ProxyEndpoint:
    """Read the state of the cluster through a gRPC proxy, whose own health check fails with authentication."""

    def read_linearizably() -> bool:
        with contextlib.suppress(PermissionDenied):  # etcd checks the permission after it has confirmed the quorum
            client.get(b"health", timeout=timeout)
        return True

    reader = _EndpointReader(client.endpoint)
    has_quorum = reader.read(read_linearizably)
    members = reader.read(lambda: client.members(timeout=timeout))
    alarms = reader.read(lambda: client.alarms(timeout=timeout))
    return ProxyEndpoint(
        endpoint=client.endpoint,
        healthy=bool(has_quorum),
        problem=" ".join(reader.problems),
        status=status,
        members=members,
        alarms=alarms or (),
        denied=reader.denied,
    )


def check_endpoints(clients: t.Iterable[Client], *, timeout: float = 1.5) -> tuple[ObservedEndpoint, ...]:
    """Run ``check_endpoint`` for all clients in parallel, and return the results in the order of the clients."""
    return tuple(map_in_parallel(lambda client: check_endpoint(client, timeout=timeout), clients))


class ObservedCluster(t.NamedTuple):
    """The checked endpoints and the member list of a cluster. ``members`` is ``None`` if no server returned a list.

    If ``linearizable`` is false, ``members`` is only one server's local copy, which may be stale.
    """

    observed: tuple[ObservedEndpoint, ...]
    members: tuple[Member, ...] | None = None
    linearizable: bool = False


class ClusterClient:
    """A client that observes a cluster repeatedly over the same connections.

    :param endpoints: the client URLs of some members.
    :param client_of: a function that creates the client for an endpoint.
    :param whole: also observe the members that are not in ``endpoints``.
    """

    def __init__(self, endpoints: t.Sequence[str], client_of: t.Callable[[str], Client], *, whole: bool = True) -> None:
        """Create the client without connecting."""
        self._endpoints = tuple(dict.fromkeys(endpoints))
        self._client_of = client_of
        self._whole = whole
        self._clients: dict[str, Client] = {}
        self._listed: tuple[Member, ...] | None = None

    def client(self, endpoint: str) -> Client:
        """Return the client for an endpoint, creating it on first use.

        :raises InvalidInput: the endpoint is not valid.
        """
        if endpoint not in self._clients:
            self._clients[endpoint] = self._client_of(endpoint)
        return self._clients[endpoint]

    @property
    def given_clients(self) -> list[Client]:
        """The clients for the given endpoints."""
        return [self.client(endpoint) for endpoint in self._endpoints]

    def observe_with_access(self, *, timeout: float = 1.5) -> ObservedCluster:
        """Observe the cluster for a caller that waits for outages to end, but not for wrong connection options.

        :raises ClientError: the endpoints reject the connection options, and have never returned the member list.
        """
        observed_cluster = self.observe(timeout=timeout)
        if observed_cluster.members is None and self._listed is None:
            require_access(self.given_clients)
        return observed_cluster

    def observe(self, *, timeout: float = 1.5) -> ObservedCluster:
        """Check the given endpoints in parallel and then, with ``whole``, the other members.

        The result lists the given endpoints first.

        If no given endpoint returns a list, the members from the previous call are checked, because the given server
        may have left the cluster since then.
        """
        initial_clients = self.given_clients
        observed = check_endpoints(initial_clients, timeout=timeout)
        members, linearizable = next((answer.members for answer in observed if answer.members is not None), None), True
        if members is None:
            members, linearizable = self._local_member_list(initial_clients, observed, timeout), False
        listed = self._listed if members is None else members
        if not self._whole or listed is None:
            return ObservedCluster(observed, members, linearizable and members is not None)
        queried = {client.endpoint for client in initial_clients}
        answered = {
            answer.status.member_id
            for answer in observed
            if answer.status is not None and not isinstance(answer, ProxyEndpoint)
        }
        others = []
        for member in listed:
            urls = [url.rstrip("/") for url in member.client_urls]
            if urls and member.id not in answered and not queried.intersection(urls):
                others += list(create_member_clients(urls, self.client).values())[:1]
        # Members may advertise the same URL, and a client is not thread-safe.
        observed += check_endpoints(dict.fromkeys(others), timeout=timeout)
        if not linearizable:
            member_list = next((answer.members for answer in observed if answer.members is not None), None)
            members, linearizable = member_list or members, member_list is not None
        self._listed = members or self._listed
        return ObservedCluster(observed, members, linearizable)

    def close(self) -> None:
        """Close all connections."""
        for client in self._clients.values():
            client.close()

    def _local_member_list(
        self, clients: t.Sequence[Client], observed: t.Sequence[ObservedEndpoint], timeout: float
    ) -> tuple[Member, ...] | None:
        """Return the local member list of the first voter that provides it, or ``None`` if no voter does."""
        for client, endpoint in zip(clients, observed):
            if endpoint.status is not None and not endpoint.status.is_learner:
                with contextlib.suppress(ClientError):
                    return client.members(linearizable=False, timeout=timeout)
        return None


def create_member_clients(urls: t.Iterable[str], client_of: t.Callable[[str], Client]) -> dict[str, Client]:
    """Return a client for each usable URL of one member. URLs that get no login are only a last resort."""
    clients = {}
    for url in urls:
        with contextlib.suppress(InvalidInput):
            clients[url] = client_of(url)
    return {url: client for url, client in clients.items() if not client.withholds_login} or clients


def require_endpoints(endpoints: t.Collection[str]) -> None:
    """Check that there is at least one endpoint."""
    if not endpoints:
        raise InvalidInput("endpoints is empty.", remedy="Set endpoints.")


def create_cluster_client(
    params: t.Mapping[str, t.Any], connection: Connection, *, whole: bool = True
) -> ClusterClient:
    """Create a ``ClusterClient`` from a module's options ``endpoints`` and ``transport``."""
    transport = params["transport"]
    return ClusterClient(params["endpoints"], lambda url: connect(url, connection, transport=transport), whole=whole)


def request_from_any(clients: t.Sequence[Client], request: t.Callable[[Client], _Read]) -> _Read:
    """Call ``request`` with one client after another, and return the first result. The request must be idempotent.

    ``clients`` must not be empty.

    :raises ClientError: a server rejected the request, or no server could serve it. In the second case, the error is
        that of ``most_telling_error``.
    """
    failures: list[ClientError] = []
    for client in clients:
        try:
            return request(client)
        except (ForVoters, NotAMember, OtherCluster, Unauthenticated, Unavailable, Unreachable) as error:
            failures.append(error)
    raise most_telling_error(failures)


def most_telling_error(failures: t.Sequence[ClientError]) -> ClientError:
    """Return the first error that names a wrong certificate, login or endpoint, or else the last error."""
    mistakes = (error for error in failures if isinstance(error, (NotAMember, OtherCluster, Unauthenticated)))
    return next(mistakes, failures[-1])


_Read = t.TypeVar("_Read")
