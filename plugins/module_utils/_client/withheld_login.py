# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the transport for a URL that must not receive the login."""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.errors import Unauthenticated
from .transport import Connection, TransportFactory


def withheld_login_error(url: str) -> Unauthenticated:
    """Build the error for a server that requires the login at a URL that must not receive the login."""
    return Unauthenticated(
        f"{url} requires a login, which was not sent in clear text because the task uses HTTPS.",
        remedy="Let that server advertise an HTTPS URL. To allow clear text, use its HTTP URL in endpoints.",
        endpoint=url,
    )


class WithheldLoginTransport:
    """A ``transport.Transport`` that makes anonymous calls, and says why if the server requires a login."""

    def __init__(self, endpoint: str, connection: Connection, create_transport: TransportFactory) -> None:
        """Create the underlying transport without the login of ``connection``."""
        self.endpoint = endpoint
        anonymous = dataclasses.replace(connection, user=None, password=None, new_password=None)
        self._transport = create_transport(endpoint, anonymous)

    def reads_without_user(self, *, timeout: float | None = None) -> bool:
        """Return whether the reads of the underlying transport belong to no user."""
        return self._transport.reads_without_user(timeout=timeout)

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
        """Make a call without a login."""
        try:
            return self._transport.call(rpc, request, timeout=timeout)
        except Unauthenticated as error:
            raise withheld_login_error(self.endpoint) from error

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        """Fetch an HTTP page such as ``/health``, and return the HTTP status and the body."""
        return self._transport.get(path, timeout=timeout)

    def close(self) -> None:
        """Close the connection; a later call opens a new one."""
        self._transport.close()
