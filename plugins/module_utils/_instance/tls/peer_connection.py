# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the TLS settings with which a server connects to its peers."""

from __future__ import annotations

import typing as t

from ..._client.transport import Connection
from ..._core.settings.environment import is_enabled


def peer_connection(environment: t.Mapping[str, str], on_host: t.Callable[[str], str]) -> Connection:
    """Return the TLS settings that the server with this environment uses as a client of other members.

    :param on_host: converts a path of the server to a path on this host.
    """
    prefix = "ETCD_PEER_CLIENT_" if environment.get("ETCD_PEER_CLIENT_CERT_FILE") else "ETCD_PEER_"
    names = ("ETCD_PEER_TRUSTED_CA_FILE", f"{prefix}CERT_FILE", f"{prefix}KEY_FILE")
    ca_path, certificate, key = (on_host(environment[name]) if environment.get(name) else None for name in names)
    # With peer-auto-tls, each member signs its own certificate, and etcd does not verify certificates.
    is_self_signed = is_enabled(environment, "ETCD_PEER_AUTO_TLS") and not (ca_path or certificate)
    return Connection(ca_path, certificate, key, validate_certs=not is_self_signed)
