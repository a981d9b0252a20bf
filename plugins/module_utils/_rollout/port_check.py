# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a host can reach the peer ports of the other members, before a new member starts."""

from __future__ import annotations

import typing as t

from .._core.address import parse_url, split_http_url
from .._core.errors import InvalidInput, Refused
from .._module_support.argspec import check_timeout
from .relay import PEER_PORT, find_blocked_urls


def verify_ports(host: str, peers: t.Mapping[str, t.Any], timeout: float) -> None:
    """Check that this host can reach the peer port of each member in ``peers``, which maps host names to URLs.

    A refused connection counts as reachable, because the member's server may not be running yet. A host name that does
    not resolve is not reported either.

    :param timeout: how long to wait for a connection, in seconds.
    :raises Refused: a port is blocked.
    """
    check_timeout(timeout)
    for name, url in peers.items():
        if not isinstance(url, str) or split_http_url(url) is None:
            raise InvalidInput(
                f"peers: {url!r} is not the peer URL of {name}.", remedy="Use http://HOST:PORT or https://HOST:PORT."
            )
    problems = find_blocked_urls(peers.values(), timeout)
    closed = {name: problems[url] for name, url in sorted(peers.items()) if url in problems}
    if closed:
        closed_ports = [
            f"port {parse_url(peers[name]).port or PEER_PORT} of {name} is closed for {host} ({problem})"
            for name, problem in closed.items()
        ]
        raise Refused(
            f"{'; '.join(closed_ports)}. No new member was started.",
            remedy="Open the port for all members, for example with etcd_firewall: true. If you are sure that it is "
            "open, set etcd_verify_ports: false.",
            closed=closed,
        )
