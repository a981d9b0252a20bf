# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the URLs at which a server accepts any client from the network. This module does no I/O."""

from __future__ import annotations

import typing as t

from ..address import is_loopback, url_host
from .environment import is_enabled

_LISTEN_VARIABLES = ("ETCD_LISTEN_CLIENT_URLS", "ETCD_LISTEN_CLIENT_HTTP_URLS")


def list_open_client_urls(environment: t.Mapping[str, str]) -> list[str]:
    """Return the listen URLs for clients that are not on loopback, and that require no client certificate."""
    # etcd also requires certificates if it merely has a CA file.
    needs_certificate = environment.get("ETCD_TRUSTED_CA_FILE") or is_enabled(environment, "ETCD_CLIENT_CERT_AUTH")
    open_schemes = ("http:",) if needs_certificate else ("http:", "https:")
    urls = [url.strip() for name in _LISTEN_VARIABLES for url in environment.get(name, "").split(",")]
    return [url for url in urls if url.startswith(open_schemes) and not is_loopback(url_host(url))]
