# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client that writes slowly enough for the test machines, and remembers which writes were acknowledged."""

from __future__ import annotations

import base64
import contextlib
import http.client
import itertools
import json
import ssl
import threading
import typing as t

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, eventually

_PREFIX, _PREFIX_END = "/witness/", "/witness0"
_PAUSE_SECONDS = 2.0
_REQUEST_TIMEOUT_SECONDS = 30.0
_FAILURES = (OSError, http.client.HTTPException)


class Witness:
    """Writes one key after another while ``running``, and turns to the next member when a write fails."""

    def __init__(self, cluster: Cluster) -> None:
        files = cluster.client_environment
        self._context = ssl.create_default_context(cafile=files["ETCDCTL_CACERT"])
        self._context.load_cert_chain(files["ETCDCTL_CERT"], files["ETCDCTL_KEY"])
        self._addresses = {name: cluster.host(name).address for name in cluster.members}
        self._acknowledged: list[str] = []
        self._stop = threading.Event()

    @contextlib.contextmanager
    def running(self) -> t.Iterator[Witness]:
        thread = threading.Thread(target=self._write, daemon=True)
        thread.start()
        try:
            yield self
        finally:
            self._stop.set()
            thread.join()

    def wait_for_writes(self, count: int = 3) -> None:
        """Wait until the cluster has acknowledged ``count`` more writes."""
        target = len(self._acknowledged) + count
        eventually(lambda: len(self._acknowledged) >= target, "the cluster acknowledges writes")

    def check(self) -> None:
        """Verify that the cluster accepts writes, and that every member has all writes that were ever acknowledged."""
        self.wait_for_writes()
        acknowledged = set(self._acknowledged)
        for member in self._addresses:
            assert acknowledged - self._stored_keys(member) == set(), f"{member} has lost acknowledged writes"
        print(f"all members have the {len(acknowledged)} acknowledged writes")

    def _stored_keys(self, member: str) -> set[str]:
        def read() -> dict[str, t.Any]:
            request = {"key": _encode(_PREFIX), "range_end": _encode(_PREFIX_END), "keys_only": True}
            with contextlib.suppress(*_FAILURES), contextlib.closing(self._connect(member)) as connection:
                return _post(connection, "/v3/kv/range", request)
            return {}

        response = eventually(read, f"{member} serves a linearizable read")
        return {base64.b64decode(pair["key"]).decode() for pair in response.get("kvs", [])}

    def _write(self) -> None:
        numbers = itertools.count()
        for member in itertools.cycle(self._addresses):
            with contextlib.suppress(*_FAILURES), contextlib.closing(self._connect(member)) as connection:
                while not self._stop.wait(_PAUSE_SECONDS):
                    key = f"{_PREFIX}{next(numbers)}"
                    _post(connection, "/v3/kv/put", {"key": _encode(key)})
                    self._acknowledged.append(key)
            if self._stop.is_set():
                return

    def _connect(self, member: str) -> http.client.HTTPSConnection:
        address = self._addresses[member]
        return http.client.HTTPSConnection(address, 2379, timeout=_REQUEST_TIMEOUT_SECONDS, context=self._context)


def _post(connection: http.client.HTTPSConnection, path: str, request: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    connection.request("POST", path, json.dumps(request))
    response = connection.getresponse()
    body = response.read()
    if response.status != http.HTTPStatus.OK:
        raise http.client.HTTPException(body)
    return dict(json.loads(body))


def _encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
