# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes keys through etcd's HTTP gateway, as an application would."""

from __future__ import annotations

import base64
import http.client
import json
import ssl
import time
import typing as t
from pathlib import Path

PREFIX = "/life/"
"""The prefix of the keys that the oracle knows."""

PROBE_KEY = "/probe"
"""A key that the oracle does not know, for writes whose outcome may be unknown."""

_CLIENT_PORT = 2379
_REQUEST_TIMEOUT_SECONDS = 10.0
_OUTAGE_LIMIT_SECONDS = 120.0


class Unavailable(Exception):
    """A server did not answer a request with success. A write may still have been applied."""


class Login(t.NamedTuple):
    user: str
    password: str


class Client:
    """A client of the server at an IP address. ``certificate_directory`` has the operator's current certificate.

    All methods raise ``Unavailable`` if the request fails.
    """

    def __init__(self, address: str, certificate_directory: Path | None, login: Login | None) -> None:
        self._address = address
        self._certificate_directory = certificate_directory
        self._login = login

    def put(self, key: str, value: str) -> None:
        self._call("kv/put", key=key, value=value)

    def delete(self, key: str) -> None:
        self._call("kv/deleterange", key=key)

    def read(self, prefix: str) -> dict[str, str]:
        """Return the keys with a prefix, by a linearizable read."""
        end = prefix[:-1] + chr(ord(prefix[-1]) + 1)
        pairs = self._call("kv/range", key=prefix, range_end=end).get("kvs", [])
        return {base64.b64decode(pair["key"]).decode(): base64.b64decode(pair["value"]).decode() for pair in pairs}

    def cluster_id(self) -> str:
        """Return the cluster ID in hexadecimal, as etcdctl prints it."""
        return format(int(self._call("kv/range", key=PROBE_KEY)["header"]["cluster_id"]), "x")

    def _call(self, method: str, **fields: str) -> dict[str, t.Any]:
        headers = {}
        if self._login is not None:
            credentials = {"name": self._login.user, "password": self._login.password}
            headers["Authorization"] = self._post("auth/authenticate", credentials, {})["token"]
        encoded = {name: base64.b64encode(value.encode()).decode() for name, value in fields.items()}
        return self._post(method, encoded, headers)

    def _post(self, method: str, fields: t.Mapping[str, str], headers: t.Mapping[str, str]) -> dict[str, t.Any]:
        connection = self._connection()
        try:
            connection.request("POST", f"/v3/{method}", json.dumps(fields), headers)
            response = connection.getresponse()
            answer = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Unavailable(f"{self._address}: {error}") from error
        finally:
            connection.close()
        if response.status != http.client.OK:
            raise Unavailable(f"{self._address}: {answer.decode(errors='replace')}")
        return t.cast("dict[str, t.Any]", json.loads(answer))

    def _connection(self) -> http.client.HTTPConnection:
        directory = self._certificate_directory
        if directory is None:
            return http.client.HTTPConnection(self._address, _CLIENT_PORT, timeout=_REQUEST_TIMEOUT_SECONDS)
        context = ssl.create_default_context(cafile=directory / "ca.crt")
        # Like etcd, accept a user's own certificates that lack an authority key identifier.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.load_cert_chain(directory / "operator.crt", directory / "operator.key")
        return http.client.HTTPSConnection(
            self._address, _CLIENT_PORT, timeout=_REQUEST_TIMEOUT_SECONDS, context=context
        )


def until_available[T](request: t.Callable[[], T]) -> T:
    """Repeat an idempotent request until it succeeds, and return its result.

    :raises Unavailable: the request has kept failing.
    """
    deadline = time.monotonic() + _OUTAGE_LIMIT_SECONDS
    while True:
        try:
            return request()
        except Unavailable:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)
