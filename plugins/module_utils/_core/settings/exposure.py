# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the URLs at which a server accepts anyone from the network. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

from ..address import is_loopback, url_host
from .server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings, Side

_PUBLISHED_PORT = re.compile(r"--publish=\[?([^\s\]]+)\]?:\d+:(\d+)")


def list_open_client_urls(environment: t.Mapping[str, str], unit: str = "") -> list[str]:
    """Return the listen URLs for clients that are not on loopback, and that require no client certificate.

    :param unit: the server's unit, whose container may publish a port only on loopback.
    """
    settings = ServerSettings(environment)
    return _select_open_urls(
        settings.urls("listen-client-urls", "listen-client-http-urls"), settings, CLIENT_SIDE, unit
    )


def list_open_peer_urls(environment: t.Mapping[str, str], unit: str = "") -> list[str]:
    """Return the listen URLs for peers that are not on loopback, and that require no peer certificate."""
    settings = ServerSettings(environment)
    return _select_open_urls(settings.urls("listen-peer-urls"), settings, PEER_SIDE, unit)


def _select_open_urls(urls: t.Iterable[str], settings: ServerSettings, side: Side, unit: str) -> list[str]:
    open_schemes = ("http:",) if settings.requires_certificates(side) else ("http:", "https:")
    open_urls = [url for url in urls if url.startswith(open_schemes) and not is_loopback(url_host(url))]
    published = _PUBLISHED_PORT.findall(unit)
    ports = {port for address, port in published if not is_loopback(address)}
    return [url for url in open_urls if not published or url.rstrip("/").rpartition(":")[2] in ports]
