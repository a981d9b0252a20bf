# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import socket

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

LOST = "192.0.2.1"


@pytest.fixture(autouse=True)
def assigned(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """Return the addresses to which a socket can be bound."""
    addresses = {"127.0.0.1"}

    def bind(_socket: socket.socket, address: tuple[str, int]) -> None:
        if address[0] not in addresses:
            raise OSError(errno.EADDRNOTAVAIL, "Cannot assign requested address")

    monkeypatch.setattr(socket.socket, "bind", bind)
    return addresses


def test_a_lost_listen_address_is_an_obstacle(member: RunningMember, assigned: set[str]) -> None:
    member.environment["ETCD_LISTEN_PEER_URLS"] = f"http://127.0.0.1:2380,http://{LOST}:2380"
    assert not member.problems(after_reboot=True)

    def change_address() -> None:
        assigned.remove(LOST)
        member.environment["ETCD_LISTEN_PEER_URLS"] = "http://0.0.0.0:2380,http://localhost:2381"

    ways = member.after(lambda: assigned.add(LOST)), member.after(change_address)
    tried(member.check, *ways, mentions=[LOST])


def test_a_container_on_a_bridge_needs_its_published_address(member: RunningMember) -> None:
    member.deploy("docker", container_network="bridge", address=LOST)
    assert LOST in member.problems()
