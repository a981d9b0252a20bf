# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import socket
import threading
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import inventory_addresses


def test_hosts_are_found_by_address_facts_and_name_although_a_lookup_hangs(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = {
        "web": {"ansible_host": "192.0.2.1"},
        "db": {
            "ansible_host": "{{ lookup('pipe', 'false') }}",
            "ansible_facts": {"all_ipv6_addresses": ["2001:db8::2"]},
        },
        "app.example.com": {},
        "slow.example.com": {},
    }
    ended = threading.Event()

    def resolve(name: str, *_arguments: t.Any, **_options: t.Any) -> list[tuple[t.Any, ...]]:
        if name != "app.example.com":
            ended.wait()
            raise socket.gaierror
        return [(0, 0, 0, "", ("192.0.2.3", 0))]

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    monkeypatch.setattr(inventory_addresses, "raw_variables", lambda hostvars, host: hostvars[host])
    monkeypatch.setattr(inventory_addresses, "_LOOKUP_TIMEOUT_SECONDS", 1.0)
    variables = {"groups": {"all": list(hosts)}, "hostvars": hosts}
    try:
        names = inventory_addresses.find_hosts_by_address(
            variables, ["192.0.2.1", "2001:db8::2", "192.0.2.3", "192.0.2.4"]
        )
    finally:
        ended.set()
    assert names == {"192.0.2.1": "web", "2001:db8::2": "db", "192.0.2.3": "app.example.com"}
