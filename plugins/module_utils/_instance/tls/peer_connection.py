# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the TLS settings with which a server connects to its peers."""

from __future__ import annotations

import typing as t

from ..._client.transport import Connection
from ..._core.settings.server_settings import PEER_SIDE, ServerSettings


def peer_connection(environment: t.Mapping[str, str], on_host: t.Callable[[str], str]) -> Connection:
    """Return the TLS settings that the server with this environment uses as a client of other members.

    :param on_host: converts a path of the server to a path on this host.
    """
    settings = ServerSettings(environment)
    paths = map(settings.value, (PEER_SIDE.trusted_ca, *settings.outgoing_pair(PEER_SIDE)))
    ca_path, certificate, key = (on_host(path) if path else None for path in paths)
    # With peer-auto-tls, each member signs its own certificate, and etcd does not verify certificates.
    is_self_signed = settings.is_enabled(PEER_SIDE.auto_tls) and not (ca_path or certificate)
    return Connection(ca_path, certificate, key, validate_certs=not is_self_signed)
