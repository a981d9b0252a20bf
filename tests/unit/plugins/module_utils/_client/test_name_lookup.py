# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that slow and failed name lookups are not mistaken for dead servers."""

from __future__ import annotations

import contextlib
import socket
import threading
import time
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import name_lookup
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import NAME_UNRESOLVED, GatewayTransport
from ansible_collections.quorum.etcd.plugins.module_utils._client.name_lookup import look_up
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import NO_ANSWER, NO_SUCH_HOST
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import start_in_thread

NAME = "etcd1.test"


class Resolver:
    """A resolver whose lookups of ``NAME`` advance the clock by ``delay_seconds``."""

    def __init__(self) -> None:
        self.delay_seconds = 0.0
        self.now = 0.0
        self.lookups = 0

    def getaddrinfo(self, host: str, port: int | None, *_args: t.Any, **_options: t.Any) -> list[t.Any]:
        addresses = [host]
        if host == NAME:
            self.lookups += 1
            self.now += self.delay_seconds
            addresses = ["127.0.0.2", "127.0.0.1"]
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (address, port)) for address in addresses]


@pytest.fixture(autouse=True)
def resolver(monkeypatch: pytest.MonkeyPatch) -> Resolver:
    fake = Resolver()
    monkeypatch.setattr(socket, "getaddrinfo", fake.getaddrinfo)
    monkeypatch.setattr(time, "monotonic", lambda: fake.now)
    monkeypatch.setattr(name_lookup, "_slow_lookups", {})
    return fake


def test_a_lookup_does_not_use_up_the_timeout_of_a_request(resolver: Resolver) -> None:
    def serve() -> bytes:
        with server.accept()[0] as connection:
            request = connection.recv(1000)
            connection.sendall(b"HTTP/1.0 200 OK\r\n\r\nhealthy")
            return request

    resolver.delay_seconds = 100
    with socket.create_server(("127.0.0.1", 0)) as server:
        served = start_in_thread(serve)
        with contextlib.closing(
            GatewayTransport(f"http://{NAME}:{server.getsockname()[1]}", Connection())
        ) as transport:
            assert transport.get("/health", timeout=30) == (200, "healthy")
    assert f"Host: {NAME}".encode() in served.result()


@pytest.mark.parametrize(("delay_seconds", "pause_seconds", "lookups"), [(0, 0, 2), (5, 10, 1), (5, 30, 2)])
def test_only_a_recent_slow_lookup_is_reused(
    resolver: Resolver, delay_seconds: float, pause_seconds: float, lookups: int
) -> None:
    resolver.delay_seconds = delay_seconds
    first = look_up(NAME)
    resolver.now += pause_seconds
    assert look_up(NAME) == first
    assert resolver.lookups == lookups


@pytest.mark.parametrize(("code", "problem"), [(socket.EAI_AGAIN, NO_ANSWER), (socket.EAI_NONAME, NO_SUCH_HOST)])
def test_a_failed_lookup_is_reported_as_such(monkeypatch: pytest.MonkeyPatch, code: int, problem: str) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", mock.Mock(side_effect=socket.gaierror(code, "failed")))
    with pytest.raises(Unreachable, match=f"{NAME_UNRESOLVED}.*{problem}"):
        GatewayTransport(f"http://{NAME}", Connection()).get("/health")


def test_a_lookup_that_hangs_is_given_up(monkeypatch: pytest.MonkeyPatch) -> None:
    released = threading.Event()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_args, **_options: released.wait())
    monkeypatch.setattr(name_lookup, "LOOKUP_TIMEOUT_SECONDS", 0.01)
    try:
        assert look_up(NAME).problem == NO_ANSWER
    finally:
        released.set()
