# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse a gRPC proxy that would give its clients more access than they have at the members."""

from __future__ import annotations

import contextlib
import typing as t

from .._client.keys import open_clients
from .._client.transport import Connection
from .._core.errors import QuorumError, Refused, Unauthenticated
from .._core.settings.flags import parse_flags
from .proxy import exec_start_words, read_credential_paths
from .stateless import ServiceContext

_REQUEST_TIMEOUT_SECONDS = 3.0
_CACHE_REMEDY = (
    "set proxy_kind to gateway. If all clients of the proxy may read the same keys, set proxy_allow_shared_cache to "
    "true."
)


def refuse_lent_certificate(unit: str) -> None:
    """Raise ``Refused`` if a gRPC proxy has a certificate for the members, but requires none from its clients."""
    flags = _read_grpc_proxy_flags(unit)
    if flags.get("ETCD_CERT") and not (flags.get("ETCD_CERT_FILE") and flags.get("ETCD_TRUSTED_CA_FILE")):
        raise Refused(
            "Anyone who can connect to the proxy, such as every local user, could use the proxy's certificate.",
            code="proxy-lends-certificate",
            remedy="To require certificates from the clients, set proxy_server_cert, proxy_server_key and "
            "proxy_server_ca_path. To admit all clients, set proxy_allow_anonymous_clients to true.",
        )


def refuse_shared_cache(world: ServiceContext, unit: str, ask: t.Callable[[str, Connection], bool | None]) -> None:
    """Raise ``Refused`` for a gRPC proxy whose members have authentication.

    If no member answers, only a new proxy is refused, so that an outage does not block the repair of a proxy.

    :param ask: returns whether the server at a URL has authentication, or ``None`` if the server does not tell.
    """
    flags = _read_grpc_proxy_flags(unit)
    if not flags:
        return
    paths = read_credential_paths(unit)
    connection = Connection(paths.get("cacert"), paths.get("cert"), paths.get("key"))
    scheme = "https" if connection.ca_path or connection.client_cert else "http"
    endpoints = filter(None, flags.get("ETCD_ENDPOINTS", "").split(","))
    answers = (ask(url if "://" in url else f"{scheme}://{url}", connection) for url in endpoints)
    has_authentication = next((answer for answer in answers if answer is not None), None)
    if has_authentication:
        raise Refused(
            "The cluster has authentication, but the proxy would let each client read what other users have read.",
            code="proxy-shares-cache",
            remedy=f"To let the members check each client, {_CACHE_REMEDY}",
        )
    # In check mode, an earlier task has not really created the proxy's certificate.
    if has_authentication is None and world.service.unit() is None and not world.dry:
        raise Refused(
            "No member in proxy_endpoints has said whether the cluster has authentication. With authentication, the "
            "proxy would let each client read what other users have read.",
            code="proxy-shares-cache",
            remedy="Check proxy_endpoints and the proxy's certificates, and start a member. "
            f"Otherwise, {_CACHE_REMEDY}",
        )


def ask_about_authentication(url: str, connection: Connection) -> bool | None:
    """Return whether the server at a URL has authentication, or ``None`` if the server does not tell."""
    with contextlib.suppress(QuorumError), open_clients([url], connection, "auto") as (client,):
        try:
            return client.is_auth_enabled(timeout=_REQUEST_TIMEOUT_SECONDS)
        except Unauthenticated:  # only with authentication does the HTTP gateway reject a common name
            return True
    return None


def _read_grpc_proxy_flags(unit: str) -> dict[str, str]:
    """Return the flags of a gRPC proxy as variables, or an empty dictionary for a gateway."""
    words = exec_start_words(unit)
    return parse_flags(words) if words[1:2] == ["grpc-proxy"] else {}
