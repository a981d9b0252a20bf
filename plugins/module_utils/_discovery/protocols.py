# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the client for a discovery protocol, and the settings with which members use that protocol."""

from __future__ import annotations

import contextlib
import typing as t

from .._client.client import Client, Write
from .._client.cluster import request_from_any, require_endpoints
from .._client.keys import open_clients
from .._client.transport import Connection
from .._client.urls import open_url
from .._core.address import check_token, check_url
from .._core.errors import InvalidInput
from .tokens import PREFIX, DiscoveryService, ObservedToken, parse_registration, with_registrations
from .v2 import PublicDiscoveryService, UrlHttp, V2DiscoveryService

# --- Discovery tokens as keys of the v3 API ---


class V3DiscoveryService(DiscoveryService):
    """A discovery service that stores tokens as keys in any etcd with the v3 API, for members from 3.6 on."""

    protocol = "v3"

    def __init__(self, clients: t.Sequence[Client]) -> None:
        """Store the clients, which requests try in order, and their endpoints."""
        self.endpoints = tuple(client.endpoint for client in clients)
        self._clients = tuple(clients)

    def observe(self, token: str) -> ObservedToken:
        """Read a token's size and registrations from its keys. A token that does not exist is not an error.

        The token exists if any key has its prefix, even without a size.
        """
        root = self._root(token)
        entries = request_from_any(self._clients, lambda client: client.get_prefix(root.encode())).entries
        members = []
        size: str | None = None
        revision = 0
        for entry in sorted(entries, key=lambda entry: entry.create_revision):
            key = entry.key.decode("utf-8", "replace")[len(root) :]
            value = entry.value.decode("utf-8", "replace")
            if key == "_config/size":
                size, revision = value, entry.mod_revision
            elif key.startswith("members/"):
                members.append(parse_registration(key.partition("/")[2], value))
        observed = ObservedToken(token, self.endpoints[0], exists=bool(entries), revision=revision)
        return with_registrations(observed, size, members)

    def resize(self, observed: ObservedToken, size: int) -> bool:
        """Write a token's size key, unless that key has changed since ``observed``. Return whether it was written."""
        key, value = f"{self._root(observed.token)}_config/size".encode(), str(size).encode()
        written = request_from_any(
            self._clients, lambda client: client.write_if([Write(key, value, observed.revision)])
        )
        return written is not None

    def remove(self, token: str) -> None:
        """Delete all keys of a token: its size and its registrations."""
        root = self._root(token).encode()
        request_from_any(self._clients, lambda client: client.delete(root, prefix=True))

    @staticmethod
    def _root(token: str) -> str:
        """Return a token's key prefix, ``/_etcd/registry/TOKEN/``."""
        return f"/{PREFIX}/{check_token(token)}/"


# --- Choose the discovery service for a protocol, and the settings with which members use it ---


def bootstrap_environment(
    observed: ObservedToken, protocol: str, endpoints: t.Sequence[str], connection: Connection
) -> dict[str, str]:
    """Return the variables with which a member bootstraps from a token, except ``ETCD_DISCOVERY_PASSWORD``.

    ``ETCD_INITIAL_CLUSTER`` is set to an empty string to override the value in ``etcd.env``, because etcd accepts only
    one bootstrap method.
    """
    first = {"ETCD_INITIAL_CLUSTER": "", "ETCD_INITIAL_CLUSTER_STATE": "new"}
    if protocol != "v3":
        # In 3.4 and 3.5, a surplus member would become a proxy, which fails at its next start.
        return {**first, "ETCD_DISCOVERY": observed.url, "ETCD_DISCOVERY_FALLBACK": "exit"}
    first.update(ETCD_DISCOVERY_TOKEN=observed.token, ETCD_DISCOVERY_ENDPOINTS=",".join(endpoints))
    if any(endpoint.startswith("https:") for endpoint in endpoints):
        tls = {
            "ETCD_DISCOVERY_CACERT": connection.ca_path,
            "ETCD_DISCOVERY_CERT": connection.client_cert,
            "ETCD_DISCOVERY_KEY": connection.client_key or connection.client_cert,
            "ETCD_DISCOVERY_INSECURE_TRANSPORT": "false",
            "ETCD_DISCOVERY_INSECURE_SKIP_TLS_VERIFY": None if connection.validate_certs else "true",
        }
        first.update((name, value) for name, value in tls.items() if value)
    if connection.user:
        first["ETCD_DISCOVERY_USER"] = connection.user
    return first


@contextlib.contextmanager
def open_discovery_service(params: t.Mapping[str, t.Any], connection: Connection) -> t.Iterator[DiscoveryService]:
    """Yield a client for the v3, v2 or public discovery service in a module's options, without sending a request.

    Of the v2 and public services, only the public service is reached through the HTTP proxy.

    :raises InvalidInput: no endpoint is given, an endpoint is invalid, ``cluster_id`` is set for a protocol other than
        v3, or a public service has more than one endpoint.
    """
    protocol, endpoints = params["protocol"], params["endpoints"]
    require_endpoints(endpoints)
    if connection.cluster_id and protocol != "v3":
        raise InvalidInput(f"cluster_id cannot be verified with the protocol {protocol}.", remedy="Remove cluster_id.")
    if protocol == "v3":
        with open_clients(endpoints, connection, params["transport"]) as clients:
            yield V3DiscoveryService(clients)
    elif protocol == "v2":
        urls = [check_url(f"{url}/v2")[: -len("/v2")] for url in endpoints]
        yield V2DiscoveryService(urls, UrlHttp(open_url, connection))
    elif len(endpoints) > 1:
        raise InvalidInput(
            f"A public service has one URL, but endpoints has {len(endpoints)}: {', '.join(endpoints)}.",
            remedy="Set endpoints to one of them.",
        )
    else:
        service = check_url(f"{endpoints[0].rstrip('/')}/new")[: -len("/new")]
        yield PublicDiscoveryService([service], UrlHttp(open_url, connection, use_proxy=True))
