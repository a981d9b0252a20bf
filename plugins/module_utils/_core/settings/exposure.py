# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the URLs at which a server accepts any client from the network. This module does no I/O."""

from __future__ import annotations

import typing as t

from ..address import is_loopback, url_host
from .server_settings import CLIENT_SIDE, ServerSettings


def list_open_client_urls(environment: t.Mapping[str, str]) -> list[str]:
    """Return the listen URLs for clients that are not on loopback, and that require no client certificate."""
    settings = ServerSettings(environment)
    open_schemes = ("http:",) if settings.requires_certificates(CLIENT_SIDE) else ("http:", "https:")
    urls = settings.urls("listen-client-urls", "listen-client-http-urls")
    return [url for url in urls if url.startswith(open_schemes) and not is_loopback(url_host(url))]
