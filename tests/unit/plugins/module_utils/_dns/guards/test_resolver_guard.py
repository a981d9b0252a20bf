# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a host's resolver settings stay while its etcd cluster needs them."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.resolver_guard import ResolverRequest
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.hosts_file import with_block
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import (
    ClusterHost,
    ClusterUsage,
    HostAddress,
    RunIntent,
    Usage,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.fake_network import (
    DNSMASQ,
    IN_USE,
    NAME,
    OTHER,
    UPSTREAM,
    Network,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolv_conf_host import Host
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolved_host import ResolvedHost
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

UNUSED = Usage("etcd1", (ClusterUsage((ClusterHost("etcd1"),), is_complete=True),), local_names=())
UNOBSERVED = Usage("etcd1", (ClusterUsage((ClusterHost("etcd1"),)),), local_names=())


@pytest.fixture(params=[Host, ResolvedHost], ids=["resolv.conf", "systemd-resolved"])
def network(request: pytest.FixtureRequest, tmp_path: Path) -> Network:
    """Return a network whose host uses dnsmasq."""
    made = Network(request.param(tmp_path))
    made.use(DNSMASQ)
    return made


def test_the_previous_nameservers_return_only_if_no_name_is_lost(network: Network) -> None:
    for check_mode in (True, False):
        with pytest.raises(Refused, match=NAME):
            network.guard(IN_USE, check_mode=check_mode).restore(None)
    assert network.nameserver == DNSMASQ

    def create_records() -> None:
        network.use(DNSMASQ)
        network.names[UPSTREAM].add(NAME)
        network.guard(IN_USE).restore(None)

    tried(
        lambda: network.guard(IN_USE).restore(None),
        lambda: network.use(DNSMASQ),
        lambda: network.guard(UNUSED).restore(None),
        create_records,
        mentions=["dnsmasq_state", "etcd_bootstrap"],
    )
    assert network.nameserver == UPSTREAM


@pytest.mark.parametrize("usage", [IN_USE, UNOBSERVED], ids=["in use", "unobserved"])
def test_the_restore_is_deferred_while_members_may_change(network: Network, usage: Usage) -> None:
    outcome = network.guard(dataclasses.replace(usage, can_defer=True)).restore(None)
    assert outcome.is_deferred
    assert not any(file.changed for file in outcome.files.values())
    assert network.nameserver == DNSMASQ


def test_a_dead_nameserver_is_left_at_once_if_the_previous_nameserver_has_the_names(network: Network) -> None:
    del network.names[DNSMASQ]
    usage = dataclasses.replace(UNOBSERVED, can_defer=True, local_names=(NAME,))
    assert network.guard(usage).restore(None).is_deferred
    network.names[UPSTREAM].add(NAME)
    assert not network.guard(usage).restore(None).is_deferred
    assert network.nameserver == UPSTREAM


def test_the_names_to_verify_count_as_used_on_an_unobserved_member(network: Network) -> None:
    request = ResolverRequest(verify_names=(NAME,))
    with pytest.raises(Refused):
        network.guard(UNOBSERVED).restore(request)
    network.guard(Usage()).restore(request)


def test_a_name_in_the_hosts_file_needs_no_nameserver_unless_the_role_has_written_it(network: Network) -> None:
    network.host.write("/etc/hosts", with_block("", "dnsmasq", f"192.0.2.1 {NAME}"))
    with pytest.raises(Refused):
        network.guard(IN_USE).restore(None)
    network.host.write("/etc/hosts", f"192.0.2.1 {NAME}\n")
    network.guard(IN_USE).restore(None)


def test_a_member_that_stops_serving_dns_changes_to_the_remaining_dns_hosts(network: Network) -> None:
    network.names[OTHER].add(NAME)
    network.guard(IN_USE).restore(ResolverRequest(domains=("old.test",)), successors=(OTHER,))
    assert network.nameserver == OTHER


def test_new_nameservers_must_have_the_names_that_resolve_now(network: Network) -> None:
    def add_records() -> None:
        network.use(DNSMASQ)
        network.names[OTHER].add(NAME)
        network.use(OTHER)

    tried(
        lambda: network.use(OTHER, domain="new.test"),
        lambda: network.use(DNSMASQ, domain="new.test"),
        lambda: network.use(OTHER, UNUSED),
        add_records,
        mentions=["dnsmasq_records"],
    )


@pytest.mark.parametrize(
    ("intent", "nameserver"),
    [
        (RunIntent(leaving_names=(NAME,)), OTHER),
        (RunIntent(awaited_names=(NAME,)), DNSMASQ),
        (RunIntent(is_recovery=True), DNSMASQ),
    ],
)
def test_a_missing_name_does_not_fail_a_run_that_can_do_without_it(
    network: Network, intent: RunIntent, nameserver: str
) -> None:
    is_deferred = network.use(OTHER, dataclasses.replace(IN_USE, intent=intent))
    assert (network.nameserver, is_deferred) == (nameserver, nameserver == DNSMASQ)


def test_a_lost_nameserver_can_be_replaced(network: Network) -> None:
    del network.names[DNSMASQ], network.names[UPSTREAM]
    network.use(OTHER)
    assert network.nameserver == OTHER


@pytest.mark.parametrize(("usage", "is_kept"), [(IN_USE, True), (UNOBSERVED, True), (UNUSED, False), (Usage(), False)])
def test_the_previous_domain_stays_routed_while_it_may_be_used(tmp_path: Path, usage: Usage, is_kept: bool) -> None:
    network = Network(ResolvedHost(tmp_path))
    network.use(DNSMASQ)
    assert network.use(DNSMASQ, usage, "new.test") == is_kept
    assert network.resolver().routed_zones() == (("new.test", "old.test") if is_kept else ("new.test",))


def test_the_route_of_a_whole_domain_gives_way_to_the_routes_of_its_names(tmp_path: Path) -> None:
    network = Network(ResolvedHost(tmp_path))
    network.use(DNSMASQ)
    assert not network.use(DNSMASQ, IN_USE, NAME)
    assert network.resolver().routed_zones() == (NAME,)


@pytest.mark.parametrize(
    ("dns_host", "expected"),
    [
        pytest.param(HostAddress("203.0.113.1"), DNSMASQ, id="unobserved behind NAT"),
        pytest.param(HostAddress("ns.example.org"), DNSMASQ, id="unobserved with a name"),
        pytest.param(HostAddress(DNSMASQ, OTHER), DNSMASQ, id="asked through NAT"),
        pytest.param(HostAddress(OTHER), OTHER, id="unobserved replacement"),
        pytest.param(HostAddress("203.0.113.1", OTHER), OTHER, id="replacement behind NAT"),
    ],
)
def test_a_host_keeps_the_address_at_which_it_asks_a_dns_host(
    network: Network, dns_host: HostAddress, expected: str
) -> None:
    network.names[OTHER] = {NAME}
    network.use(dns_host.own or dns_host.connection, dataclasses.replace(IN_USE, dns_hosts=(dns_host,)))
    assert network.nameserver == expected


def test_a_short_name_may_resolve_through_a_search_domain(tmp_path: Path) -> None:
    network = Network(Host(tmp_path))
    network.host.write("/etc/resolv.conf", f"nameserver {UPSTREAM}\nsearch . old.test\n")
    network.names = {UPSTREAM: {NAME}, DNSMASQ: {"etcd1"}, OTHER: {NAME}}
    usage = dataclasses.replace(UNUSED, local_names=("etcd1",))
    network.use(DNSMASQ, usage)
    network.guard(usage).restore(None)
    assert network.nameserver == UPSTREAM

    network.use(DNSMASQ, usage)
    with pytest.raises(Refused):
        network.guard(usage).manage(ResolverRequest((OTHER,), search=("new.test",), fallback=False))
    network.use(OTHER, usage)
    assert network.nameserver == OTHER
