# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize errors that occur only with etcd's HTTP gateway, and not with gRPC. This module does no I/O."""

from __future__ import annotations

import re

GATEWAY_OFF = "404 page not found"
# Errors of a gateway that rejects client certificates with a common name, or cannot connect to its own server.
GATEWAY_ERRORS = (
    "CommonName of client sending a request against gateway",
    "error reading server preface",
    "authentication handshake failed: client certificate authentication failed",  # client-cert-allowed-hostname
)
_CONNECTION_ERRORS = ("error reading server preface", "authentication handshake failed")

# In etcd 3.4, a gateway whose own server rejects its certificate only reports that the connection ended. A server that
# shuts down causes the same errors, possibly after it has applied the request. Therefore only reads are repeated.
_READS = ("Cluster/MemberList", "KV/Range", "Maintenance/Status")
_DISCONNECTED = re.compile(
    r"https://\S+ is not available \(\w+/\w+\): "
    r".*(?:bad certificate|broken pipe|closed network connection|connection closed|connection reset by peer)"
)


def is_disconnected_read(rpc: str, message: str) -> bool:
    """Return whether a read, which is safe to repeat, failed because the gateway lost the connection to its server."""
    return rpc in _READS and _DISCONNECTED.search(message) is not None


def is_reconnecting(problem: str) -> bool:
    """Return whether the error message ``problem`` means that the gateway has no connection to its own server."""
    return any(text in problem for text in _CONNECTION_ERRORS) or _DISCONNECTED.search(problem) is not None


def needs_grpc(problem: str) -> bool:
    """Return whether the error message ``problem`` means that only gRPC can serve this client."""
    return any(text in problem for text in (*GATEWAY_ERRORS, GATEWAY_OFF)) or _DISCONNECTED.search(problem) is not None
