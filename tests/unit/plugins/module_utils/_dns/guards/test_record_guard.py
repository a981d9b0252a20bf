# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that records and the DNS service stay while members may need them."""

from __future__ import annotations

import contextlib
import dataclasses
import socket
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards import record_guard
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.record_guard import (
    Served,
    check_service_removal,
    choose_retained,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.retention import clusters_of
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.served_names import (
    parse_served_names,
    render_retained,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ClusterHost, ClusterUsage, Usage
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.fake_network import (
    DNSMASQ,
    NAME,
    OTHER,
    UPSTREAM,
    Network,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolv_conf_host import Host
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.served_records import records
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

PATH = "/etc/dnsmasq-etcd.conf"


@pytest.fixture
def running_port() -> t.Iterator[int]:
    with socket.create_server(("127.0.0.1", 0)) as member:
        yield member.getsockname()[1]


@pytest.fixture
def closed_port() -> t.Iterator[int]:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


@pytest.fixture
def silent_port(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[int]:
    """Yield a port with a full backlog, so that connections time out as they do behind a firewall."""
    monkeypatch.setattr(record_guard, "_CONNECT_TIMEOUT_SECONDS", 0.2)
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
        for __ in range(4):
            client = stack.enter_context(socket.socket())
            client.setblocking(False)
            client.connect_ex(server.getsockname())
        yield server.getsockname()[1]


def usage_of(port: int, *names: str, is_complete: bool = True, **fields: t.Any) -> Usage:
    """Return the usage of a cluster whose host etcd1 listens on a port of 127.0.0.1."""
    return Usage(clusters=(ClusterUsage((ClusterHost("etcd1", ("127.0.0.1",), port),), names, is_complete),), **fields)


def serve(before: str, desired: str, usage: Usage | None = None) -> str:
    """Return the configuration that replaces ``before``."""
    retained = choose_retained(Served(PATH, before), desired, "", usage or Usage())
    return desired + render_retained(retained, clusters_of(parse_served_names(desired).values()))


def resolves(config: str, name: str) -> bool:
    return f"host-record={name},127.0.0.1" in config.splitlines()


@pytest.mark.parametrize("new_name", ["etcd1.new.test", "first.old.test", ""], ids=["domain", "rename", "static"])
@pytest.mark.parametrize("port_fixture", ["running_port", "closed_port"])
def test_a_name_stays_until_all_members_are_known_not_to_use_it(
    request: pytest.FixtureRequest, new_name: str, port_fixture: str
) -> None:
    port = request.getfixturevalue(port_fixture)
    desired = records(new_name, port) if new_name else ""
    kept = serve(records(NAME, port), desired, usage_of(port, NAME))
    assert resolves(kept, NAME)
    assert serve(kept, desired, usage_of(port, NAME)) == kept
    assert serve(kept, desired, usage_of(port, is_complete=False)) == kept
    assert serve(kept, desired, usage_of(port)) == desired


def test_srv_records_list_only_the_desired_members_of_a_desired_domain(closed_port: int) -> None:
    def srv_targets(new_name: str) -> list[str]:
        config = serve(records(NAME, closed_port), records(new_name, closed_port), usage_of(closed_port, NAME))
        return [line.split(",")[1] for line in config.splitlines() if line.startswith("srv-host=")]

    assert srv_targets("first.old.test") == ["first.old.test"]
    assert srv_targets("etcd1.new.test") == ["etcd1.new.test", NAME]


def test_a_name_stays_if_the_run_has_observed_nothing(closed_port: int) -> None:
    assert resolves(serve(records(NAME, closed_port), records("etcd1.new.test", closed_port)), NAME)


def test_a_host_that_was_deleted_from_the_inventory_keeps_its_name_until_it_is_removed(silent_port: int) -> None:
    left = records("etcd2.old.test", 2380, "127.0.0.2")
    cluster = ClusterUsage((ClusterHost("etcd2", ("127.0.0.2",)),), ("etcd2.old.test",), is_complete=True)
    still_member = dataclasses.replace(cluster, names=(NAME, *cluster.names))
    kept = serve(left + records(NAME, silent_port), left, Usage(clusters=(still_member,)))
    assert resolves(kept, NAME)
    assert serve(kept, left, Usage(clusters=(cluster,))) == left


def test_a_proxy_at_the_client_port_of_a_removed_member_does_not_keep_its_name(
    closed_port: int, running_port: int
) -> None:
    left = records("etcd2.old.test", 2380, "127.0.0.2")
    removed = records(NAME, closed_port) + f"srv-host=_etcd-client-ssl._tcp.old.test,{NAME},{running_port}\n"
    cluster = ClusterUsage((ClusterHost("etcd2", ("127.0.0.2",)),), ("etcd2.old.test",), is_complete=True)
    assert serve(left + removed, left, Usage(clusters=(cluster,))) == left


def test_an_unobserved_cluster_does_not_keep_the_names_of_another_cluster(running_port: int) -> None:
    clusters = (*usage_of(running_port).clusters, ClusterUsage((ClusterHost("other", ("127.0.0.9",)),)))
    assert serve(records(NAME, running_port), "", Usage(clusters=clusters)) == ""


def test_a_used_name_stays_without_an_srv_record_or_if_it_only_loses_its_address(closed_port: int) -> None:
    srv_record, host_record = records(NAME, closed_port).splitlines(keepends=True)
    assert resolves(serve(host_record, "", usage_of(closed_port, NAME)), NAME)
    assert resolves(serve(srv_record + host_record, srv_record, usage_of(closed_port, NAME)), NAME)
    assert serve(host_record, "") == ""


def test_a_name_can_get_another_address(closed_port: int) -> None:
    for desired in (records(NAME, closed_port, "127.0.0.2"), f"cname={NAME},other.test\n"):
        assert serve(records(NAME, closed_port), desired, usage_of(closed_port, NAME)) == desired


def test_the_records_of_a_running_member_of_another_inventory_stay() -> None:
    own = records("etcd1.new.test", 2380)
    with socket.create_server(("127.0.0.1", 0)) as member:
        other = records(NAME, member.getsockname()[1])

        def stop() -> None:
            member.close()
            assert serve(other, own) == own

        tried(
            lambda: serve(other, own, usage_of(2380, is_complete=False, can_defer=True)),
            lambda: serve("", own),
            lambda: serve(other, own + other),
            stop,
            mentions=["dnsmasq_records"],
        )


def test_unknown_records_wait_for_the_observation_of_a_cluster_that_may_be_leaving_dns(running_port: int) -> None:
    before = records(NAME, running_port)
    assert resolves(serve(before, "", usage_of(2380, is_complete=False, can_defer=True)), NAME)
    with pytest.raises(Refused, match=NAME):
        serve(before, "", usage_of(2380))


def test_a_silent_member_of_another_inventory_may_be_running(silent_port: int) -> None:
    other, own = records(NAME, silent_port), records("etcd1.new.test", 2380)
    tried(
        lambda: serve(other, own),
        lambda: serve("", own),
        lambda: serve(other, own + other),
        mentions=["dnsmasq_records", PATH],
    )


def test_silent_machines_that_have_all_been_replaced_lose_their_records(silent_port: int) -> None:
    desired = records("etcd3.old.test", 2380, "127.0.0.3")
    assert serve(records(NAME, silent_port), desired) == desired


@pytest.fixture
def network(tmp_path: Path) -> Network:
    """Return a network whose host has the address of dnsmasq."""
    host = Host(tmp_path)
    host.write("/proc/net/fib_trie", f"|-- {DNSMASQ}\n   /32 host LOCAL\n")
    return Network(host)


def remove(network: Network, served: Served, usage: Usage, own_nameserver: str = UPSTREAM) -> None:
    check_service_removal(served, usage, network.guard(usage), nameservers=(own_nameserver,))


def test_the_service_stays_while_no_other_nameserver_has_a_used_name(network: Network, closed_port: int) -> None:
    served, in_use = Served(PATH, records(NAME, closed_port)), usage_of(closed_port, NAME)

    def create_records() -> None:
        network.names[UPSTREAM].add(NAME)
        remove(network, served, in_use)

    tried(
        lambda: remove(network, served, dataclasses.replace(in_use, other_nameservers=(DNSMASQ, OTHER))),
        lambda: serve(served.config, served.config, in_use),
        lambda: remove(network, served, usage_of(closed_port)),
        create_records,
        mentions=["dnsmasq_state", "etcd_bootstrap"],
    )


@pytest.mark.parametrize("port_fixture", ["running_port", "silent_port"])
def test_the_service_stays_while_unobserved_members_may_be_running(
    request: pytest.FixtureRequest, network: Network, port_fixture: str
) -> None:
    port = request.getfixturevalue(port_fixture)
    served = Served(PATH, records(NAME, port))
    tried(
        lambda: remove(network, served, Usage()),
        lambda: remove(network, served, usage_of(port)),
        lambda: remove(network, Served(PATH, ""), Usage()),
        mentions=["quorum.etcd.site", PATH],
    )


def test_the_service_of_a_destroyed_cluster_can_be_removed(network: Network, closed_port: int) -> None:
    remove(network, Served(PATH, records(NAME, closed_port)), usage_of(closed_port, is_complete=False))


@pytest.mark.parametrize("nameservers", [(DNSMASQ, OTHER), None], ids=["uses it", "unknown"])
def test_a_nameserver_stays_while_a_member_may_ask_it(network: Network, nameservers: tuple[str, ...] | None) -> None:
    network.names[OTHER].add(NAME)

    def remove_while_member_uses(used: tuple[str, ...] | None) -> None:
        cluster = ClusterUsage((ClusterHost("etcd1", nameservers=used),), (NAME,), is_complete=True)
        remove(network, Served(PATH, records(NAME, 2380)), Usage("ns1", (cluster,), (OTHER,), is_site=True))

    tried(
        lambda: remove_while_member_uses(nameservers),
        lambda: remove_while_member_uses((OTHER,)),
        mentions=["dnsmasq_manage_resolv_conf"],
    )


def test_a_member_keeps_the_service_and_the_hosts_file_that_it_uses_itself(network: Network) -> None:
    network.names[OTHER].add(NAME)
    usage = usage_of(2380, NAME, host="etcd1", other_nameservers=(OTHER,))
    in_config, in_hosts_file = Served(PATH, records(NAME, 2380)), Served(PATH, "", f"127.0.0.1 {NAME}")
    for served, nameserver in ((in_config, "127.0.0.1"), (in_config, DNSMASQ), (in_hosts_file, UPSTREAM)):
        with pytest.raises(Refused, match="this host"):
            remove(network, served, usage, nameserver)
        remove(network, served, usage, OTHER)


@pytest.mark.parametrize("nameserver", ["127.0.0.1", DNSMASQ])
def test_a_member_keeps_the_service_that_its_own_container_asks(network: Network, nameserver: str) -> None:
    network.names[OTHER].add(NAME)

    def remove_while_container_asks(address: str) -> None:
        cluster = ClusterUsage((ClusterHost("etcd1", container_nameservers=(address,)),), (NAME,), is_complete=True)
        remove(network, Served(PATH, records(NAME, 2380)), Usage("etcd1", (cluster,), (OTHER,), is_site=True), OTHER)

    tried(
        lambda: remove_while_container_asks(nameserver),
        lambda: remove_while_container_asks(OTHER),
        mentions=["restart"],
    )


def test_an_existing_dnsmasq_can_lose_the_records_that_its_upstream_has(network: Network) -> None:
    network.names[UPSTREAM].add(NAME)
    usage = usage_of(2380, NAME, host="etcd1")
    remove(network, Served(PATH, records(NAME, 2380), is_dedicated=False), usage, "127.0.0.1")


@pytest.mark.parametrize("is_complete", [True, False])
def test_a_withdrawn_member_takes_no_srv_records_from_a_running_cluster(
    running_port: int, closed_port: int, is_complete: bool
) -> None:
    own = records("drill.old.test", 1)
    usage = usage_of(1, "drill.old.test", is_complete=is_complete, can_defer=True)
    tried(
        lambda: serve(f"{records(NAME, running_port)}# withdrawn: {own}", own, usage),
        lambda: serve(f"{records(NAME, closed_port)}# withdrawn: {own}", own, usage),
        mentions=["outdated"],
    )
