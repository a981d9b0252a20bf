# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member that etcdctl connects to, with the client of the other modules.

etcdctl takes a snapshot from only one endpoint, and reports most failures as a timeout. It still has the last word on
an endpoint that the client cannot query, such as a Unix socket, or a server without a gateway.
"""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from .._client.access import identify_member, is_connection_mistake
from .._client.auto import is_gateway_failure
from .._client.client import Client
from .._client.cluster import most_telling_error
from .._client.gateway import DEFAULT_PORT
from .._core.address import split_http_url, without_credentials
from .._core.errors import ClientError, InvalidInput, NotFound
from .._machine.waiting import map_in_parallel

Connect = t.Callable[[str], Client]


@dataclasses.dataclass(frozen=True)
class SourceMember:
    """The endpoint for etcdctl, and by member ID the URLs that work from this host, if these are known."""

    endpoint: str
    member_urls: t.Mapping[str, str] = dataclasses.field(default_factory=dict)


def choose_source_member(endpoints: t.Sequence[str], connect: Connect) -> SourceMember:
    """Return the first endpoint that returns the member list, or else the best endpoint for etcdctl to try.

    :raises ClientError: no endpoint is usable, and at least one has rejected the connection options.
    """
    mistakes: list[ClientError] = []
    only_for_etcdctl, silent = [], []
    for endpoint in endpoints:
        try:
            return _examine(endpoint, endpoints, connect)
        except InvalidInput:
            if without_credentials(endpoint) != endpoint:
                raise
            only_for_etcdctl.append(endpoint)
        except ClientError as error:
            if isinstance(error, NotFound) or is_gateway_failure(error):
                only_for_etcdctl.append(endpoint)
            elif is_connection_mistake(error):
                mistakes.append(error)
            elif not isinstance(error.__cause__, ConnectionRefusedError):
                silent.append(endpoint)  # with listen-client-http-urls, the port for gRPC answers no HTTP request
    if mistakes and not only_for_etcdctl:
        raise most_telling_error(mistakes)
    return SourceMember(_with_port((only_for_etcdctl or silent or endpoints)[0]))


def _examine(endpoint: str, endpoints: t.Sequence[str], connect: Connect) -> SourceMember:
    """Read the member list from one of the endpoints, and find a working URL for each member."""
    with contextlib.closing(connect(endpoint)) as client:
        member_id = client.status().member_id
        members = client.members()

    def identify(url: str) -> str:
        try:
            # etcdctl would log in at any URL that it is given.
            return "" if connect(url).withholds_login else identify_member(url, connect)
        except (ClientError, InvalidInput):
            return ""

    urls = dict.fromkeys([endpoint, *endpoints, *(url for member in members for url in member.client_urls)])
    listed_ids = {member.id for member in members}
    member_urls: dict[str, str] = {}
    for url, answering_id in zip(urls, map_in_parallel(identify, urls)):
        if answering_id in listed_ids:
            member_urls.setdefault(answering_id, _with_port(url))
    # A member's own URL is better than a load balancer, where each call of etcdctl may reach another member.
    return SourceMember(member_urls.setdefault(member_id, _with_port(endpoint)), member_urls)


def _with_port(url: str) -> str:
    """Add etcd's default port to a URL without a port, which etcdctl does not do."""
    parts = split_http_url(url)
    return f"{url}:{DEFAULT_PORT}" if parts is not None and parts.port is None else url
