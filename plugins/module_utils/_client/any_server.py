# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Send a series of requests to whichever server of a cluster answers."""

from __future__ import annotations

import typing as t

from .client import Client
from .cluster import request_from_any

_Answer = t.TypeVar("_Answer")


class AnyServer:
    """Clients of which the last to answer is asked first, so that a hung server delays only one request."""

    def __init__(self, clients: t.Sequence[Client]) -> None:
        """Store the clients, of which there must be at least one."""
        self._clients = clients

    @property
    def preferred_client(self) -> Client:
        """The client that the next request tries first."""
        return self._clients[0]

    def request(self, request: t.Callable[[Client], _Answer]) -> _Answer:
        """Send an idempotent request as ``request_from_any`` does."""

        def send_and_prefer(client: Client) -> _Answer:
            """Send the request, and prefer the client if it answers."""
            answer = request(client)
            self._clients = sorted(self._clients, key=lambda other: other is not client)
            return answer

        return request_from_any(self._clients, send_and_prefer)
