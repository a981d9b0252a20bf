# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the variables with which the role ``proxy`` runs on a host beyond ``etcd_discovery_size``."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import Desired
from .._desired.variables import MemberSpec, listen_address, revocation_list_path


def derive_proxy_variables(
    spec: MemberSpec, desired: Desired, member_urls: t.Sequence[str], login: t.Mapping[str, str]
) -> dict[str, t.Any]:
    """Return the values that ``tasks/apply/run_proxy.yml`` cannot read from the spec.

    :param desired: the member that the host would have. The proxy serves clients in its place.
    :param login: the host's files for connecting to the members, by module option.
    """
    # A gateway passes TLS through to the members, whereas a gRPC proxy needs certificates.
    has_tls = spec.proxy_kind == "grpc-proxy" and spec.connections.files and spec.connections.clients == ("https",)
    scheme, _separator, address = desired.client_urls[0].partition("://")
    # The members only see the proxy's certificate, so the proxy itself must reject revoked certificates.
    revocation_list = {"revocation_list": revocation_list_path(spec)} if spec.connections.has_revocation_list else {}
    return {
        "service": f"{spec.service}-proxy",  # server_info expects this name
        "endpoints": _choose_endpoints(member_urls, scheme),
        "certificates": {**login, **revocation_list} if has_tls else {},
        "listen_address": listen_address(spec),
        "url": f"{'https' if has_tls else 'http'}://{address}",
        "tls_url": f"https://{address}",
        # A proxy never runs in a container.
        "install": "release" if spec.runs_in_container else spec.install,
        "release_path": f"/opt/etcd/{desired.version}" if spec.runs_in_container else desired.release,
    }


def _choose_endpoints(member_urls: t.Sequence[str], scheme: str) -> list[str]:
    """Return the client URLs through which a proxy reaches the members, sorted because a new order restarts the proxy.

    Members may serve clients both with and without TLS, but a proxy uses only one scheme.
    """
    return sorted(url for url in member_urls if url.startswith(f"{scheme}:")) or sorted(member_urls)
