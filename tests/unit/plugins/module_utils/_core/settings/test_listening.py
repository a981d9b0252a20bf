# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Listener
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.listen_addresses import (
    listen_addresses,
    port_conflicts,
    unassigned_addresses,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions

BRIDGE = "exec docker run \\\n  --publish=192.0.2.1:2379:2379 \\\n  --publish=[::1]:2380:2380 \\\n"


def test_listen_addresses_come_from_the_listen_urls() -> None:
    environment = {
        "ETCD_LISTEN_CLIENT_URLS": "http://192.0.2.1:2379, http://[::1]:2379",
        "ETCD_LISTEN_METRICS_URLS": "http://localhost:9100",
        "ETCD_LISTEN_PEER_URLS": "unix:///run/etcd.sock",
        "ETCD_ADVERTISE_CLIENT_URLS": "http://192.0.2.9:1",
    }
    assert listen_addresses("", environment) == (("192.0.2.1", 2379), ("::1", 2379), ("localhost", 9100))
    assert listen_addresses(BRIDGE, environment) == (("192.0.2.1", 2379), ("::1", 2380))


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("192.0.2.1", ()),
        ("203.0.113.1", ("203.0.113.1",)),
        ("2001:db8:0::1", ()),
        ("2001:db8::2", ("2001:db8::2",)),
        ("0.0.0.0", ()),
        ("::", ()),
        ("127.0.0.9", ()),
        ("localhost", ()),
    ],
)
def test_addresses_that_the_host_lacks_are_found(host: str, expected: tuple[str, ...]) -> None:
    assert unassigned_addresses([(host, 2379), (host, 2380)], ["192.0.2.1", "2001:db8::1"]) == expected
    assert unassigned_addresses([(host, 2379)], []) == (), "nothing is known of the host"


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        (Listener("192.0.2.1", 2379, 8, "etcd", "old.service"), ["2379", "8", "etcd", "old.service"]),
        (Listener("0.0.0.0", 2379, 8, "python3"), ["2379", "8", "python3"]),
        (Listener("::", 2379), ["2379"]),
        (Listener("127.0.0.1", 2379, 8, "etcd", "old.service"), []),
        (Listener("192.0.2.1", 2380, 8, "etcd", "old.service"), []),
        (Listener("192.0.2.1", 2379, 8, "etcd", "etcd.service"), []),
        (Listener("192.0.2.1", 2379, 8, "etcd", "etcd-proxy.service"), []),
    ],
)
def test_ports_that_another_program_uses_are_conflicts(other: Listener, expected: list[str]) -> None:
    conflicts = port_conflicts([("192.0.2.1", 2379)], [other], service="etcd")
    assert [mentions(conflict, *expected) for conflict in conflicts] == ([True] if expected else [])


def test_a_proxy_of_another_tool_does_not_stop_for_the_server() -> None:
    proxy = Listener("0.0.0.0", 2379, 8, "etcd", "etcd-proxy.service")
    (conflict,) = port_conflicts([("192.0.2.1", 2379)], [proxy], service="etcd", proxy=False)
    assert mentions(conflict, "2379", "8", "etcd-proxy.service")
