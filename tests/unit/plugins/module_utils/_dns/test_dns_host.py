# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a DNS host keeps the records of members, and undoes a change with which dnsmasq loses a name."""

from __future__ import annotations

import contextlib
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import systemd
from ansible_collections.quorum.etcd.plugins.module_utils._dns import dns_host
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.served_names import parse_served_names
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import Answer, Resolver
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server import dnsmasq
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.dnsmasq_host import Host, use_clock_of

NAME = "etcd1.example.test"
RECORDS = f"srv-host=_etcd-server._tcp.example.test,{NAME},2380\n"
HIDING = f"{RECORDS}cname={NAME},retired.example.test\n"
HOSTS = f"127.0.0.11 {NAME}"


class DnsHost(Host):
    """A host with an existing dnsmasq, which resolves the name unless an alias hides it."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.queries = 0
        self.warnings: list[str] = []
        self.serve()

    def serve(self, unit: str = "dnsmasq", *, enabled: bool = True) -> None:
        super().serve(unit, enabled=enabled)
        self.loaded = self.configuration()

    def ask(self, _name: str, _kind: str, _timeout: float) -> Answer:
        self.queries += 1
        return Answer() if "cname=" in self.loaded else Answer((("127.0.0.11",),))

    def apply(self, records: str, hosts: str = HOSTS, **usage: t.Any) -> None:
        module: t.Any = types.SimpleNamespace(
            check_mode=False,
            run_command=self.run,
            warn=self.warnings.append,
            set_default_selinux_context=lambda *_args, **_options: False,
        )
        paths = str(self.path("/etc/dns.conf")), str(self.path("/etc/hosts"))
        request = dns_host.DnsRequest("dnsmasq", 53, *paths, timeout=5, records=records, hosts=hosts, usage=usage)
        dns_host.Host(module, request, root=str(self.root)).serve()


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> DnsHost:
    host = DnsHost(tmp_path)
    use_clock_of(host, monkeypatch)
    monkeypatch.setattr(dnsmasq, "hold_queries", lambda *_args: contextlib.nullcontext())
    monkeypatch.setattr(systemd, "_find_wrapped_server", lambda _unit, _main_pid: 0)
    monkeypatch.setattr(Resolver, "ask", host.ask)
    host.apply(RECORDS)
    return host


def test_the_records_and_the_hosts_file_are_restored(host: DnsHost) -> None:
    pytest.importorskip("dns", reason="the answers are only verified with dnspython")
    before = host.files, host.path("/etc/hosts").read_text()
    with pytest.raises(Refused, match=NAME):
        host.apply(HIDING, f"{HOSTS}\n127.0.0.12 etcd2.example.test")
    assert (host.files, host.path("/etc/hosts").read_text()) == before
    assert host.restarts == 3


def test_a_run_without_changes_sends_no_query(host: DnsHost) -> None:
    host.queries = 0
    host.apply(RECORDS)
    assert (host.queries, host.restarts) == (0, 1)


def test_missing_dnspython_does_not_block_a_change(host: DnsHost, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(dns_host, "HAS_DNSPYTHON", False)
    host.apply(f"{RECORDS}txt-record=a,b\n")
    assert (host.restarts, len(host.warnings)) == (2, 1)


def test_the_srv_records_follow_the_member_list_instead_of_the_inventory(host: DnsHost) -> None:
    removed = "removed.example.test"
    membership = {"unlisted_peers": [f"{removed}:2380"], "extra_names": [NAME]}
    usage: dict[str, t.Any] = {"clusters": [{"names": [NAME]}], "intent": {"membership": membership}}
    for _run in range(2):
        host.apply(RECORDS.replace(NAME, removed), f"127.0.0.12 {removed}", **usage)
        assert [name for name, served in parse_served_names(host.loaded).items() if served.is_published] == [NAME]
    assert host.restarts == 2
