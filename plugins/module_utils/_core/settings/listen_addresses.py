# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine the addresses on which a server listens, and their conflicts with other processes, without I/O."""

from __future__ import annotations

import re
import typing as t

from ..address import addresses_overlap, is_loopback, parse_ip, parse_url
from ..model import Listener
from .server_settings import split_list

_PUBLISHED = re.compile(r"--publish=(\S+):(\d+):\d+")

TEMPORARY_LISTENER = "quorum-listener"
"""The process name of the listener that tests a new peer port. It is stopped before a server needs the port."""

Address = t.Tuple[str, int]


def listen_addresses(unit: str, environment: t.Mapping[str, str]) -> tuple[Address, ...]:
    """Return the ``(host, port)`` pairs that a server occupies on its host.

    If ``unit`` has ``--publish`` options, these are the published addresses, and ``environment`` is ignored.

    :raises ValueError: a URL has an invalid port or IPv6 address.
    """
    published = _PUBLISHED.findall(unit)
    if published:
        return tuple((host.strip("[]"), int(port)) for host, port in published)
    addresses = []
    for name, urls in environment.items():
        for url in split_list(urls) if name.startswith("ETCD_LISTEN_") else ():
            parts = parse_url(url)
            if parts.host and parts.port:
                addresses.append((parts.host, parts.port))
    return tuple(addresses)


def settings_listening_on(text: str, environment: t.Mapping[str, str]) -> tuple[str, ...]:
    """Return the ``ETCD_LISTEN_*`` settings with a URL whose host or port equals ``text``.

    The settings are returned as flag names, such as ``listen-peer-urls``.
    """
    return tuple(
        name[len("ETCD_") :].lower().replace("_", "-")
        for name in environment
        if any(text in (host, str(port)) for host, port in listen_addresses("", {name: environment[name]}))
    )


def describe_listen_settings(host_or_port: str, environment: t.Mapping[str, str]) -> str:
    """Return a phrase that names the ``etcd_settings`` which listen on an address or port, or an empty string.

    The phrase is empty if no setting listens there, or if the value presumably comes from role variables. That is
    assumed for a port in ``listen-client-urls`` or ``listen-peer-urls``, and for an address in both, because the
    variables set one address for both clients and peers, and one port for each.
    """
    names = settings_listening_on(host_or_port, environment)
    own = {"listen-client-urls", "listen-peer-urls"} & {*names}
    is_derived = bool(own) if host_or_port.isdigit() else len(own) == 2
    return "" if is_derived or not names else f"{' and '.join(names)} in etcd_settings"


def describe_port_settings(port: int, environment: t.Mapping[str, str]) -> str:
    """Return a phrase that names the variables or the ``etcd_settings`` with which a user changes a listening port."""
    return describe_listen_settings(str(port), environment) or "etcd_client_port and etcd_peer_port"


def unassigned_addresses(addresses: t.Iterable[Address], assigned: t.Collection[str]) -> tuple[str, ...]:
    """Return the distinct IP addresses in ``addresses`` that are not among the host's ``assigned`` addresses.

    An empty ``assigned`` means that the host's addresses are unknown, and the result is then empty.
    """
    specific = [
        str(ip) for ip in (parse_ip(host) for host, _port in addresses) if ip is not None and not ip.is_unspecified
    ]
    return tuple(dict.fromkeys(ip for ip in specific if assigned and not is_loopback(ip) and ip not in assigned))


def port_conflicts(
    addresses: t.Iterable[Address], listeners: t.Iterable[Listener], *, service: str, proxy: bool = True
) -> tuple[str, ...]:
    """Return a clause for each port in ``addresses`` on which another process listens at an overlapping address.

    An example is ``port 2379 is in use by process 812 (etcd)``.

    The unit ``SERVICE.service`` is not a conflict. Neither is ``SERVICE-proxy.service`` if ``proxy`` is true, which
    means that the collection has set up the proxy and stops it before the server starts.
    """
    own = (f"{service}.service", *([f"{service}-proxy.service"] if proxy else []))
    others = [listener for listener in listeners if listener.unit not in own and listener.program != TEMPORARY_LISTENER]
    conflicts = {}
    for host, port in addresses:
        for other in others:
            if port == other.port and addresses_overlap(host, other.address):
                process = f"process {other.pid} ({', '.join(filter(None, (other.program, other.unit)))})"
                conflicts[port] = f"port {port} is in use by {process if other.pid else 'another process'}"
    return tuple(conflicts.values())
