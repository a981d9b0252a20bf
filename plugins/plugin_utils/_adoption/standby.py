# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize and describe the standby members of a cluster in two data centers. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.address import bracketed, parse_url, url_host
from ...module_utils._core.model import Member, ObservedHost
from ...module_utils._core.settings.environment import STANDS_BY
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings
from .._desired.variables import MAX_LEARNERS

_LISTEN_CLIENTS, _QUOTA = "ETCD_LISTEN_CLIENT_URLS", "ETCD_QUOTA_BACKEND_BYTES"
_PRIMARY_NAMES = ("main", "other")


def standby_datacenter(observed: ObservedHost) -> str:
    """Return the data center in a running server's ``QUORUM_STANDS_BY``, or an empty string if that is unset."""
    return observed.running.get(STANDS_BY, "")


def allows_standby_members(observed: ObservedHost) -> bool:
    """Return whether a server's ``max-learners`` is ``MAX_LEARNERS``, the collection's value for two data centers."""
    return ServerSettings(observed.running).value("max-learners") == str(MAX_LEARNERS)


def name_primary_datacenter(cluster: t.Iterable[ObservedHost]) -> str:
    """Return a name for the primary data center, or an empty string if the cluster has no standby members.

    A name must be invented because only standby members record the name of their data center.
    """
    taken = set(filter(None, map(standby_datacenter, cluster)))
    return next((name for name in _PRIMARY_NAMES if name not in taken), _PRIMARY_NAMES[0]) if taken else ""


def environment_after_switchover(
    standby: ObservedHost, standby_member: Member, voter: ObservedHost, voter_member: Member
) -> dict[str, str]:
    """Return the environment that a standby member needs once its data center is the primary.

    A standby member listens on loopback and has no quota, whatever the inventory says. If its
    ``ETCD_LISTEN_CLIENT_URLS`` and ``ETCD_QUOTA_BACKEND_BYTES`` were written to the inventory, no client could reach
    the member after a switchover. Both are replaced by the voter's values, with the standby member's own address and
    port.
    """
    hosts = {
        _listen_host(voter): _listen_host(standby),
        url_host(voter_member.peer_urls[0]): url_host(standby_member.peer_urls[0]),
    }
    ports = {_client_port(voter): _client_port(standby)}
    urls = [_translate_url(url, hosts, ports) for url in ServerSettings(voter.running).urls("listen-client-urls")]
    return {**standby.running, _LISTEN_CLIENTS: ",".join(urls), _QUOTA: voter.running.get(_QUOTA, "")}


def _listen_host(observed: ObservedHost) -> str:
    """Return the host of a server's first peer listen URL."""
    return url_host(ServerSettings(observed.running).listen_urls(PEER_SIDE)[0])


def _client_port(observed: ObservedHost) -> int | None:
    """Return the port of a server's first client listen URL, or ``None`` if the URL has no port."""
    return parse_url(ServerSettings(observed.running).listen_urls(CLIENT_SIDE)[0]).port


def _translate_url(url: str, hosts: t.Mapping[str, str], ports: t.Mapping[int | None, int | None]) -> str:
    """Replace the host and the port of an http or https URL according to these mappings, if they are listed there.

    The URL must have a port.
    """
    parts = parse_url(url)
    if parts.scheme not in ("http", "https") or not parts.host:
        return url
    return f"{parts.scheme}://{bracketed(hosts.get(parts.host, parts.host))}:{ports.get(parts.port) or parts.port}"
