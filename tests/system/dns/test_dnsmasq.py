# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add a cluster's records to an existing dnsmasq for DNS and DHCP, and check that its own configuration survives."""

from __future__ import annotations

import typing as t

import dns.resolver
import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Host, MakeCluster

pytestmark = pytest.mark.soak

OWN = "address=/printer.lan/192.0.2.77\ndhcp-range=192.0.2.10,192.0.2.20\n"
DOMAIN = {"domain": "example.com", "servers": [{"name": "etcd1", "addresses": ["127.0.0.11"]}]}


def role(state: str) -> list[dict[str, t.Any]]:
    variables = {"dnsmasq_state": state, "dnsmasq_etcd_domains": [DOMAIN]}
    task = {"name": "Serve", "import_role": {"name": "quorum.etcd.dnsmasq"}, "vars": variables}
    return [{"hosts": "all", "gather_facts": False, "tasks": [task]}]


def answers(host: Host) -> list[str]:
    """Resolve an existing name and a member's name on this host's DNS server. An unknown name gives an empty string."""
    resolver = dns.resolver.Resolver(configure=False)
    resolver.nameservers = [host.address]
    found = []
    for name in ("printer.lan", "etcd1.example.com"):
        try:
            found.append(str(resolver.resolve(name)[0]))
        except dns.resolver.NXDOMAIN, dns.resolver.NoAnswer, dns.resolver.NoNameservers:
            found.append("")
    return found


def test_an_existing_dnsmasq_keeps_its_own_records(make_cluster: MakeCluster) -> None:
    made = make_cluster(1, rolled_out=False)
    host = made.hosts["etcd1"]
    host.run(
        "apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes dnsmasq &&"
        f" printf '{OWN}' >/etc/dnsmasq.d/lan.conf && systemctl restart dnsmasq"
    )
    assert made.play(role("present")).changes
    assert answers(host) == ["192.0.2.77", "127.0.0.11"]
    assert not made.play(role("present")).changes
    assert made.play(role("absent")).changes
    assert answers(host) == ["192.0.2.77", ""]
    assert host.run("ls -A /etc/dnsmasq.d").split() == ["README", "lan.conf"]
