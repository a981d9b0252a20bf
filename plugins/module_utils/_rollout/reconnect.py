# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reconnect a cluster whose members have new addresses, and correct its member list.

etcd stores the peer URLs of all members in its data, and changes them only with a quorum. After too many addresses have
changed, no member reaches enough other members. A single server that reaches them is sufficient, because its
connections work in both directions. A temporary server therefore runs with one member's data, and connects through a
relay. The cluster then elects a leader, and the member list is changed through the normal API. Only etcd writes to the
data.
"""

from __future__ import annotations

import contextlib
import time
import typing as t

from .._backup.snapshot.binaries import Binaries
from .._backup.snapshot.server import TemporaryServer, run_temporary_server
from .._client.client import Client
from .._client.cluster import request_from_any
from .._core.address import bracketed, parse_ip, parse_url
from .._core.errors import ClientError, Refused, Unavailable
from .._core.settings.data_directories import DataDirectories
from .._data_directory import datadir
from .._machine.waiting import Waiting, attempts
from .relay import Relay, host_and_port

Urls = t.Tuple[str, ...]
_PAUSE_SECONDS = 0.1
_CALL_TIMEOUT_SECONDS = 5.0
# The temporary server listens only on Unix sockets, so it drops these settings. It keeps all others, such as the quota.
_DROPPED_SETTINGS = ("ETCD_LISTEN_", "ETCD_LOG_OUTPUTS", "ETCD_AUTO_TLS")


def reconnect(
    programs: Binaries,
    environment: t.Mapping[str, str],
    owner: tuple[int, int] | None,
    present: t.Mapping[str, Urls],
    clients: t.Sequence[Client],
    limit: float,
) -> list[str]:
    """Run a temporary server for this member, and update the member list to the ``present`` peer URLs.

    Return a description of each member's change.

    :param environment: the member's settings.
    :param owner: the user and group ID of the temporary server, or ``None`` for the current user.
    :param present: the new peer URLs, by member ID.
    :param clients: clients for the other members.
    :param limit: the timeout in seconds, which starts once the server has read its data.
    :raises Refused: there was no quorum in time.
    :raises Unavailable: a change was not applied in time.
    :raises SnapshotError: etcd does not start, or exits.
    """
    places = DataDirectories.from_environment(environment)
    listed = datadir.observe(places.data, wal_path=places.log, last_index=True).peer_urls
    moved = {member_id: urls for member_id, urls in present.items() if set(listed.get(member_id, urls)) != set(urls)}
    first = interim_peer_urls(listed, moved)
    peers = [host_and_port(url) for members in (listed, present, first) for urls in members.values() for url in urls]
    with contextlib.closing(Relay(peers)) as relay, _temporary_server(programs, environment, owner, relay) as server:
        waiting = Waiting("the new addresses", time.monotonic(), limit)  # excludes the time for reading the data
        former = address_redirects(listed, moved)
        relay.set_redirects(former)
        _wait_for_quorum(server, former, waiting)
        for identifier, urls in first.items():
            _update_peer_urls(server, clients, identifier, urls, waiting)
        if first != moved:
            relay.set_redirects({})  # from now on, an old address belongs to the member that has it now
            for identifier, urls in moved.items():
                _update_peer_urls(server, clients, identifier, urls, waiting)
    return [f"change the peer URLs of {member_id} to {','.join(urls)}" for member_id, urls in moved.items()]


def _temporary_server(
    programs: Binaries, environment: t.Mapping[str, str], owner: tuple[int, int] | None, relay: Relay
) -> t.ContextManager[TemporaryServer]:
    """Return a context manager that runs a temporary server with the member's data and ``relay`` as its proxy."""
    own = {name: value for name, value in environment.items() if name.startswith("ETCD_")}
    settings = {name: value for name, value in own.items() if not name.startswith(_DROPPED_SETTINGS)}
    settings.update(ETCD_UNSAFE_NO_FSYNC="false", ETCD_LOG_LEVEL="error", HTTP_PROXY=relay.url, HTTPS_PROXY=relay.url)
    data_dir = settings.pop("ETCD_DATA_DIR")
    return run_temporary_server(
        programs, data_dir, owner=owner, connected=True, leaderless=0, budgeted=False, **settings
    )


def _wait_for_quorum(server: TemporaryServer, former: t.Iterable[str], waiting: Waiting) -> None:
    """Wait until the temporary server is healthy. ``former`` are the old addresses, for the error message."""
    for _attempt in attempts(waiting.seconds_left(time.monotonic()), _PAUSE_SECONDS):
        if server.healthy():
            return
        server.verify_running()
    raise Refused(
        "The members did not elect a leader, although this member tried to reach all of them at their new addresses.",
        remedy="Check that the other members are running, and that their peer ports are open. Your own "
        f"certificates must also be valid for the previous addresses ({', '.join(former)}). Then run again.",
    )


def _update_peer_urls(
    server: TemporaryServer, clients: t.Sequence[Client], identifier: str, urls: Urls, waiting: Waiting
) -> None:
    """Set the peer URLs of the member with the ID ``identifier``, and retry until the temporary server lists them."""
    problem = "the member list does not show it"
    for _attempt in attempts(waiting.seconds_left(time.monotonic()), _PAUSE_SECONDS):
        if set(server.peer_urls().get(identifier, ())) == set(urls):
            return
        try:
            request_from_any(
                clients, lambda client: client.member_update(identifier, urls, timeout=_CALL_TIMEOUT_SECONDS)
            )
        except ClientError as error:
            problem = error.message
    raise Unavailable(
        f"The peer URLs of member {identifier} could not be changed to {','.join(urls)}: {problem}",
        remedy="Run again.",
    )


def address_redirects(listed: t.Mapping[str, Urls], moved: t.Mapping[str, Urls]) -> dict[str, str]:
    """Map each old ``HOST:PORT`` of a moved member to its first new ``HOST:PORT``, for the relay.

    ``listed`` has the old peer URLs and ``moved`` has the new peer URLs, by member ID.
    """
    return {
        host_and_port(url): host_and_port(urls[0])
        for member_id, urls in moved.items()
        for url in listed[member_id]
        if url not in urls
    }


def interim_peer_urls(listed: t.Mapping[str, Urls], moved: t.Mapping[str, Urls]) -> dict[str, Urls]:
    """Return interim peer URLs for the moved members, respelling each URL that is an old URL of a moved member.

    ``listed`` has the old peer URLs, and ``moved`` and the result have the new peer URLs, by member ID.

    Machines may have exchanged their addresses. etcd rejects a URL that is already listed, and the relay redirects the
    old URLs. An equivalent spelling avoids both problems.
    """
    former = {url for member_id in moved for url in listed[member_id]}
    return {
        member_id: tuple(_equivalent_url(url) if url in former else url for url in urls)
        for member_id, urls in moved.items()
    }


def _equivalent_url(url: str) -> str:
    """Return an equivalent URL with its host in upper case, as an IPv4-mapped address, or as expanded IPv6."""
    parts = parse_url(url)
    host = parts.host
    ip = parse_ip(host)
    other = host.upper() if ip is None else f"::ffff:{ip}" if ip.version == 4 else ip.exploded.upper()
    return f"{parts.scheme}://{bracketed(other)}:{parts.port}"
