# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which nameservers a member's host asks, with real sockets on loopback."""

from __future__ import annotations

import os
import socket
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.viewpoint import Viewpoint
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ContainerResolver
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers import nameservers
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import start_in_thread

# These addresses stand for other machines.
LISTENING, REFUSING = "127.0.1.1", "127.0.1.2"


@pytest.fixture(autouse=True)
def server(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[socket.socket]:
    with socket.socket(type=socket.SOCK_DGRAM) as listening:
        listening.bind((LISTENING, 0))
        monkeypatch.setattr(nameservers, "_PORT", listening.getsockname()[1])
        monkeypatch.setattr(nameservers, "_ATTEMPT_TIMEOUT_SECONDS", 0.01)
        monkeypatch.setattr(nameservers, "is_loopback", lambda address: address not in (LISTENING, REFUSING))
        yield listening


def observe(*addresses: str, hosts: str = "") -> dict[str, bool]:
    """Return whether each tested nameserver answers."""
    files = {"hosts": hosts, "resolv.conf": "".join(f"nameserver {address}\n" for address in addresses)}
    with mock.patch.object(Viewpoint, "read_resolver_file", lambda _self, name: files[name].encode()):
        observed = nameservers.observe_nameservers(Viewpoint(mock.Mock()), ["Etcd2.test."])
    return {nameserver.address: not nameserver.problem for nameserver in observed}


def test_a_nameserver_gets_a_valid_query(server: socket.socket, monkeypatch: pytest.MonkeyPatch) -> None:
    message = pytest.importorskip("dns.message")

    def answer() -> str:
        packet, client = server.recvfrom(512)
        query = message.from_wire(packet)
        server.sendto(message.make_response(query).to_wire(), client)
        return str(query.question[0])

    monkeypatch.setattr(nameservers, "_ATTEMPT_TIMEOUT_SECONDS", 10)
    question = start_in_thread(answer)
    assert observe(LISTENING, REFUSING) == {LISTENING: True, REFUSING: False}
    assert question.result() == "etcd2.test. IN A"


def test_a_silent_nameserver_only_matters_for_names_that_the_hosts_file_lacks() -> None:
    assert observe(LISTENING, hosts="# 192.0.2.2 etcd2.test") == {LISTENING: False}
    assert observe(LISTENING, hosts="192.0.2.2 etcd2.test") == {}


def test_the_fallback_of_a_local_nameserver_is_not_asked() -> None:
    assert list(observe("127.0.0.1", LISTENING)) == ["127.0.0.1"]


def test_the_dns_hosts_behind_systemd_resolved_are_asked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    drop_in = tmp_path / "drop-in.conf"
    drop_in.write_text(f"[Resolve]\nDNS={LISTENING} {REFUSING}\n")
    monkeypatch.setattr(nameservers, "DROP_IN", str(drop_in))
    assert list(observe("127.0.0.53")) == [LISTENING, REFUSING]


@pytest.mark.parametrize(("age_seconds", "is_older"), [(60, True), (-60, False)])
def test_the_copy_in_a_container_is_compared_with_the_files_of_the_host(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, age_seconds: int, is_older: bool
) -> None:
    for name, address in (("PATH", "127.0.0.53"), ("UPLINKS", "192.0.2.54"), ("_CONTAINER_PATH", "192.0.2.53")):
        (tmp_path / name).write_text(f"nameserver {address}\n")
        monkeypatch.setattr(nameservers, name, str(tmp_path / name))
    copy = tmp_path / "_CONTAINER_PATH"
    monkeypatch.setattr(Viewpoint, "read_resolver_file", lambda _self, _name: copy.read_bytes())
    copied_at = int(copy.stat().st_mtime) - age_seconds
    os.utime(copy, (copied_at, copied_at))
    os.utime(tmp_path / "PATH", (0, 0))  # as after the previous file was restored
    expected = ContainerResolver(("192.0.2.53",), copied_at, ("127.0.0.53", "192.0.2.54"), is_older)
    assert nameservers.observe_container_resolver(7) == expected
    copy.unlink()
    assert nameservers.observe_container_resolver(7) is None
