# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring a cluster together whose members have moved, and correct its member list.

etcd keeps the peer URLs of all members in its data, and only changes them with a quorum. So after too many addresses
have changed, no member finds enough others. One server that reaches them is enough: it connects to each of them in both
directions. A temporary server has the data of one member and uses a relay, the cluster elects a leader as always, and
the list is changed as always. Nothing is written to the data by anything but etcd.
"""

from __future__ import annotations

import contextlib
import time
import typing as t
import urllib.parse

from .._backup.snapshot.binaries import Programs
from .._backup.snapshot.server import TemporaryServer, serving
from .._client.client import Client
from .._client.cluster import on_any
from .._core.address import bracketed, ip_of
from .._core.errors import ClientError, Refused, Unavailable
from .._data_directory import datadir
from .._machine.waiting import Waiting
from .relay import Relay, place_of

Urls = t.Tuple[str, ...]
_PAUSE = 0.1
_CALL = 5.0
# A server without a network of its own. Whatever else is set, such as a quota, stays.
_UNUSED = ("ETCD_LISTEN_", "ETCD_LOG_OUTPUTS", "ETCD_AUTO_TLS")  # it listens on sockets


def reconnect(
    programs: Programs,
    environment: t.Mapping[str, str],
    owner: tuple[int, int] | None,
    present: t.Mapping[str, Urls],
    clients: t.Sequence[Client],
    limit: float,
) -> list[str]:
    """Run the member with this ``environment`` until all are listed at their ``present`` peer URLs (by ID).

    ``clients`` are those of the other members.

    :raises Refused: there was no quorum in time.
    :raises SnapshotError: etcd does not start, or exits.
    """
    listed = datadir.observe(
        environment["ETCD_DATA_DIR"], wal_path=environment.get("ETCD_WAL_DIR"), last_index=True
    ).peer_urls
    moved = {member_id: urls for member_id, urls in present.items() if set(listed.get(member_id, urls)) != set(urls)}
    first = distinct(listed, moved)
    peers = [place_of(url) for members in (listed, present, first) for urls in members.values() for url in urls]
    with contextlib.closing(Relay(peers)) as relay, _server(programs, environment, owner, relay) as server:
        waiting = Waiting("the new addresses", time.monotonic(), limit)  # however long it has read its data before
        former = places(listed, moved)
        relay.lead(former)
        _wait_for_quorum(server, former, waiting)
        for identifier, urls in first.items():
            _move(server, clients, identifier, urls, waiting)
        if first != moved:
            relay.lead({})  # from now on, former places are present ones
            for identifier, urls in moved.items():
                _move(server, clients, identifier, urls, waiting)
    return [f"change the peer URLs of {member_id} to {','.join(urls)}" for member_id, urls in moved.items()]


def _server(
    programs: Programs, environment: t.Mapping[str, str], owner: tuple[int, int] | None, relay: Relay
) -> t.ContextManager[TemporaryServer]:
    own = {name: value for name, value in environment.items() if name.startswith("ETCD_")}
    settings = {name: value for name, value in own.items() if not name.startswith(_UNUSED)}
    settings.update(ETCD_UNSAFE_NO_FSYNC="false", ETCD_LOG_LEVEL="error", HTTP_PROXY=relay.url, HTTPS_PROXY=relay.url)
    data_dir = settings.pop("ETCD_DATA_DIR")
    return serving(programs, data_dir, owner=owner, connected=True, leaderless=0, **settings)


def _wait_for_quorum(server: TemporaryServer, former: t.Iterable[str], waiting: Waiting) -> None:
    while not server.healthy():
        server.verify_running()
        if waiting.is_over(time.monotonic()):
            raise Refused(
                "The members did not elect a leader, although this one tried to reach all of them at their present "
                "addresses.",
                remedy="Check that the other members run, and that their peer ports are open. Certificates of your own "
                f"must also be valid for the former addresses ({', '.join(former)}). Then run again.",
            )
        time.sleep(_PAUSE)


def _move(server: TemporaryServer, clients: t.Sequence[Client], identifier: str, urls: Urls, waiting: Waiting) -> None:
    """Change a member's peer URLs, and wait until this server has them."""
    problem = "the member list does not show it"
    while set(server.peer_urls().get(identifier, ())) != set(urls):
        try:
            on_any(clients, lambda client: client.member_update(identifier, urls, timeout=_CALL))
        except ClientError as error:
            problem = error.message
        if waiting.is_over(time.monotonic()):
            raise Unavailable(
                f"The peer URLs of member {identifier} could not be changed to {','.join(urls)}: {problem}",
                remedy="Run again.",
            )
        time.sleep(_PAUSE)


def places(listed: t.Mapping[str, Urls], moved: t.Mapping[str, Urls]) -> dict[str, str]:
    """Where the relay leads: from each former place of a member to the first of its present ones."""
    return {
        place_of(url): place_of(urls[0])
        for member_id, urls in moved.items()
        for url in listed[member_id]
        if url not in urls
    }


def distinct(listed: t.Mapping[str, Urls], moved: t.Mapping[str, Urls]) -> dict[str, Urls]:
    """The URLs to list at first: those that another member has had are spelled differently.

    Machines may have exchanged their addresses. etcd lists no URL twice, and the relay leads from the former ones.
    """
    former = {url for member_id in moved for url in listed[member_id]}
    return {
        member_id: tuple(_respelled(url) if url in former else url for url in urls) for member_id, urls in moved.items()
    }


def _respelled(url: str) -> str:
    """The same URL with another text."""
    parts = urllib.parse.urlsplit(url)
    host = parts.hostname or ""
    ip = ip_of(host)
    other = host.upper() if ip is None else f"::ffff:{ip}" if ip.version == 4 else ip.exploded.upper()
    return f"{parts.scheme}://{bracketed(other)}:{parts.port}"
