# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask the peer ports of other members for their cluster ID, and whether their cluster has quorum."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import email.utils
import functools
import http.client
import json
import socket
import ssl
import typing as t

from ..._client.gateway import tls_context
from ..._client.transport import Connection
from ..._cluster.fencing_rules import Answer, LocalMember, Peer, is_suspicious
from ..._core.address import parse_url
from ..._core.branches import CLUSTER_ID
from ..._machine.files import read_bytes
from ..._machine.waiting import call_with_timeout, start_in_thread

_MEMBERS_PATH = "/members"
# etcd answers this request only after a linearizable read, so the answer proves that the cluster has quorum.
_QUORUM_PATH = "/downgrade/enabled"
_CLUSTER_ID_HEADER = "X-Etcd-Cluster-ID"
_MAX_BODY_BYTES = 1 << 20
X509_V_FLAG_NO_CHECK_TIME = 0x200000  # from OpenSSL; Python has no name for it


class _Response(t.NamedTuple):
    """The parts of a peer's response. ``clock`` is its time in seconds since the epoch, or 0 if it has no time."""

    cluster_id: str
    body: bytes
    clock: float


class _UnknownRequestError(ValueError):
    """A server has answered with the status 404."""


def build_context(connection: Connection) -> ssl.SSLContext:
    """Build a TLS context that verifies peers as etcd does, except for the validity period of their certificates.

    A machine that returns after a long outage often has a wrong clock. The context is shared until a file changes,
    because the watcher needs it every few seconds, and parsing certificates is slow.

    :raises InvalidInput: a file cannot be read.
    """
    paths = (connection.ca_path, connection.client_cert, connection.client_key)
    try:
        contents = tuple(map(read_bytes, filter(None, paths)))
    except OSError:  # tls_context explains the error
        return _load_context.__wrapped__(connection, ())
    return _load_context(connection, contents)


@functools.lru_cache(maxsize=1)
def _load_context(connection: Connection, _contents: tuple[bytes, ...]) -> ssl.SSLContext:
    context = tls_context(connection)
    context.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
    return context


def query_peers(
    member: LocalMember,
    peers: t.Sequence[Peer],
    context: ssl.SSLContext,
    seconds: float,
    *,
    asks_own_quorum: bool = True,
) -> t.Iterator[Answer]:
    """Ask all peers in parallel, and yield one answer for each peer as soon as that answer is complete.

    :param seconds: the time limit of each of the two requests to a peer, which also applies if DNS hangs.
    :param asks_own_quorum: also ask the member's own cluster whether it has quorum. Without quorum, that request takes
        the full time.
    """

    def ask(peer: Peer) -> Answer:
        """Ask one peer for its cluster ID, and then for its quorum if that matters."""
        answer = identify_peer(peer, context, seconds)
        with contextlib.suppress(socket.timeout):
            if is_suspicious(member, answer) or (asks_own_quorum and answer.cluster_id == member.cluster_id):
                answer = call_with_timeout(seconds, functools.partial(_check_quorum, context, seconds, answer))
        return answer

    futures = [start_in_thread(functools.partial(ask, peer)) for peer in peers]
    return (future.result() for future in concurrent.futures.as_completed(futures))


def identify_peer(peer: Peer, context: ssl.SSLContext, seconds: float) -> Answer:
    """Ask one peer for its cluster ID. The time limit also applies if DNS hangs."""
    try:
        return call_with_timeout(seconds, functools.partial(_identify, context, seconds, Answer(peer)))
    except socket.timeout:
        return Answer(peer)


def ask_quorum(answer: Answer, context: ssl.SSLContext, seconds: float) -> bool | None:
    """Ask an identified peer whether its cluster has a quorum. Return ``None`` if its etcd is too old to say."""
    request = functools.partial(_get, answer.peer.url, _QUORUM_PATH, context, seconds)
    try:
        return call_with_timeout(seconds, request).cluster_id == answer.cluster_id
    except _UnknownRequestError:
        return None
    except (OSError, http.client.HTTPException, ValueError):
        return False


def _identify(context: ssl.SSLContext, seconds: float, answer: Answer) -> Answer:
    """Return ``answer`` updated with the peer's cluster ID, and with whether that cluster has ever served clients.

    A failure is recorded in the answer instead of being raised. The answer is unchanged if the peer cannot be reached.
    """
    try:
        response = _get(answer.peer.url, _MEMBERS_PATH, context, seconds)
        # A member publishes its client URLs through raft, which needs quorum.
        has_served = any(listed.get("clientURLs") for listed in json.loads(response.body))
    except socket.gaierror:
        return dataclasses.replace(answer, is_unresolved=True)
    except ssl.SSLCertVerificationError as error:
        return dataclasses.replace(answer, rejection=f"its certificate is not trusted: {error.verify_message}")
    except (ssl.SSLError, ConnectionResetError, BrokenPipeError, http.client.HTTPException):
        return dataclasses.replace(answer, rejection=_diagnose(answer.peer.url, seconds))
    except OSError:  # nothing listens there, or the host cannot be reached
        return answer
    except (ValueError, TypeError, AttributeError, RecursionError):
        return dataclasses.replace(answer, rejection="it does not answer like the peer port of etcd")
    return dataclasses.replace(answer, cluster_id=response.cluster_id, has_served=has_served, clock=response.clock)


def _check_quorum(context: ssl.SSLContext, seconds: float, answer: Answer) -> Answer:
    """Request ``/downgrade/enabled`` from the peer, and return a copy of ``answer`` with ``has_quorum`` set."""
    if answer.cluster_id:
        with contextlib.suppress(OSError, http.client.HTTPException, ValueError):
            response = _get(answer.peer.url, _QUORUM_PATH, context, seconds)
            return dataclasses.replace(answer, has_quorum=response.cluster_id == answer.cluster_id)
    return answer


def _get(url: str, path: str, context: ssl.SSLContext, seconds: float) -> _Response:
    """Send a GET request, without proxies or redirects.

    :raises ValueError: the status is not 200, or the response has no cluster ID.
    :raises OSError: the connection fails.
    :raises http.client.HTTPException: the response is not valid HTTP.
    """
    parts = parse_url(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=seconds)
    if parts.scheme == "https":
        connection = http.client.HTTPSConnection(parts.netloc, timeout=seconds, context=context)
    with contextlib.closing(connection):
        connection.request("GET", path)
        response = connection.getresponse()
        cluster_id = response.getheader(_CLUSTER_ID_HEADER, "")
        if response.status == http.client.NOT_FOUND:
            raise _UnknownRequestError(path)
        if response.status != http.client.OK or not CLUSTER_ID.fullmatch(cluster_id):
            raise ValueError(f"unexpected response with status {response.status}")
        return _Response(cluster_id, response.read(_MAX_BODY_BYTES), _parse_date(response.getheader("Date", "")))


def _parse_date(header: str) -> float:
    """Return the time in an HTTP ``Date`` header in seconds since the epoch, or 0 if the header is not valid."""
    try:
        return email.utils.parsedate_to_datetime(header).timestamp()
    except (ValueError, TypeError, OverflowError):
        return 0.0


def _diagnose(url: str, seconds: float) -> str:
    """Try a TLS handshake with a peer that has closed the connection, and return the cause of the rejection.

    The result is an empty string if no server seems to be behind the port. A server that is shutting down also closes
    connections, and so does a container engine's proxy without its container. Unlike a server that rejects the member,
    neither takes part in a TLS handshake.
    """
    parts = parse_url(url)
    uses_tls = parts.scheme == "https"
    unverified = tls_context(Connection(validate_certs=False))
    try:
        with socket.create_connection((parts.host, parts.port or 0), seconds) as plain:
            unverified.wrap_socket(plain, server_hostname=parts.host).close()
    except ssl.SSLError as error:
        reason = getattr(error, "reason", None) or ""
        if isinstance(error, (ssl.SSLEOFError, ssl.SSLZeroReturnError)) or "EOF" in reason:
            return ""
        if "ALERT" not in reason:
            return "it does not use TLS" if uses_tls else ""
    except OSError:
        return ""
    return "it rejects the certificate of this member" if uses_tls else "it requires TLS"
