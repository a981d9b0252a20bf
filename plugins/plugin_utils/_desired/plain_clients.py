# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the listeners at which a server would stop accepting clients without TLS. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.address import is_loopback, parse_ip, url_host
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from .settings import settings
from .tls import OPTIONAL, SCHEMES, is_managed, server_environment
from .variables import MemberSpec, member_settings

_LOCAL, _NETWORK = "local", "network"


def list_closed_plain_urls(spec: MemberSpec, observed: ObservedHost) -> list[str]:
    """Return the listen URLs without TLS whose clients would need TLS with the desired settings.

    A listener that only moves is not listed. Neither are the listeners of ``etcd_tls: optional``, whose purpose is to
    let clients switch before the listeners close.
    """
    environment = server_environment(observed)
    if not environment or observed.local is None or not observed.local.healthy:
        return []
    before = ServerSettings(environment)
    if is_managed(spec, environment) and before.schemes(CLIENT_SIDE.advertise_urls) == set(SCHEMES[OPTIONAL]):
        return []
    # A switchover closes listeners of the members that become the standby, whatever their scheme.
    after = ServerSettings(settings.environment(member_settings(dataclasses.replace(spec, stands_by=False))))
    plain = _find_origins(url for url in _list_client_urls(after) if _is_plain(url))
    secure = _find_origins(url for url in _list_client_urls(after) if not _is_plain(url))
    closed = secure - plain if plain else {_LOCAL, _NETWORK}
    return [url for url in _list_client_urls(before) if _is_plain(url) and closed & _find_origins([url])]


def _list_client_urls(server: ServerSettings) -> tuple[str, ...]:
    return (*server.listen_urls(CLIENT_SIDE), *server.urls("listen-client-http-urls"))


def _is_plain(url: str) -> bool:
    return url.startswith(("http:", "unix:"))


def _find_origins(urls: t.Iterable[str]) -> set[str]:
    """Return where the clients of these listen URLs can be: on the member's machine, in the network, or both."""
    origins = set()
    for url in urls:
        host = url_host(url)
        origins.add(_LOCAL if url.startswith("unix") or is_loopback(host) else _NETWORK)
        ip = parse_ip(host)
        if ip is not None and ip.is_unspecified:
            origins.add(_LOCAL)
    return origins
