# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what the controller tells the DNS modules about the members."""

from __future__ import annotations

import dataclasses
import operator
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ContainerResolver,
    InternalObservations,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    Status,
    decode,
    encode,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ClusterUsage, Usage
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import injected_facts
from ansible_collections.quorum.etcd.tests.unit.plugins.lookup.blank_host import BLANK, SYSTEM
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template

MEMBERS = (
    Member("a1", "etcd1", ("https://192.0.2.1:2380",), ("https://Client.test:2379", "http://localhost:2379")),
    Member("a2", "etcd2", ("https://etcd2.new.test:2380",)),
)
NAMES = ("client.test", "etcd2.new.test")


@pytest.fixture(autouse=True)
def _plain_hostvars(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a dictionary stand for Ansible's ``hostvars``."""
    monkeypatch.setattr(injected_facts, "raw_variables", operator.getitem)


def running(member_id: str, *, is_learner: bool = False) -> ObservedHost:
    status = Status(member_id, "c1", "3.6.16", leader_id="a1", is_learner=is_learner)
    return dataclasses.replace(
        BLANK, local=ObservedEndpoint("", True, status=status, members=None if is_learner else MEMBERS)
    )


def stopped(member_id: str, **peer_urls: tuple[str, ...]) -> ObservedHost:
    return dataclasses.replace(BLANK, data=ObservedData("/data", "/wal", "initialised", member_id, peer_urls=peer_urls))


def observed(host: ObservedHost | None) -> dict[str, t.Any]:
    return {"__etcd_observed": {"server": encode(host)} if host else {"unreachable": True}}


def look_up(hostvars: dict[str, t.Any], options: str = "", **variables: t.Any) -> Usage:
    """Return the result of the lookup on the first host. All hosts are in the group etcd by default."""
    first = next(iter(hostvars))
    given = {"groups": {"etcd": list(hostvars)}, "inventory_hostname": first, "ansible_play_hosts_all": [first]}
    templar = Templar(DataLoader(), {**given, "hostvars": hostvars, **variables})
    return decode(Usage, templar.template(trust_as_template(f"{{{{ lookup('quorum.etcd.dns_usage'{options}) }}}}")))


def cluster_of(*hosts: ObservedHost | None) -> ClusterUsage:
    (cluster,) = look_up({f"etcd{number}": observed(host) for number, host in enumerate(hosts, 1)}).clusters
    return cluster


def test_peer_urls_and_client_urls_count() -> None:
    assert cluster_of(running("a1"), running("a2")).names == NAMES


def test_a_member_that_is_down_needs_the_names_in_its_own_data() -> None:
    cluster = cluster_of(running("a1"), stopped("a2", a1=("https://etcd1.old.test:2380",)))
    assert "etcd1.old.test" in cluster.names


def test_the_names_in_files_that_a_server_has_not_started_with_count() -> None:
    files = ObservedFiles(environment={"ETCD_INITIAL_ADVERTISE_PEER_URLS": "https://next.test:2380"})
    assert "next.test" in cluster_of(dataclasses.replace(running("a1"), files=files)).names


@pytest.mark.parametrize(
    ("hosts", "is_complete"),
    [
        pytest.param([running("a1"), running("a2")], True, id="healthy"),
        pytest.param([running("a1"), running("a2", is_learner=True)], True, id="learner"),
        pytest.param([running("a1"), running("a2"), None], True, id="unreachable host without a member"),
        pytest.param([running("a1"), stopped("a2", a1=("https://192.0.2.1:2380",))], True, id="down"),
        pytest.param([BLANK, BLANK], True, id="no cluster"),
        pytest.param([running("a1"), None], False, id="unreachable member"),
        pytest.param([running("a1")], False, id="member deleted from the inventory"),
        pytest.param([running("a1"), stopped("a2")], False, id="unreadable member list"),
        pytest.param([stopped("a1"), BLANK], False, id="no member list"),
        pytest.param([BLANK, None], False, id="unreachable host that may have a member"),
    ],
)
def test_the_names_are_complete_only_if_every_member_was_seen(
    hosts: list[ObservedHost | None], is_complete: bool
) -> None:
    assert cluster_of(*hosts).is_complete == is_complete


def test_an_unobserved_host_is_described_by_the_inventory() -> None:
    variables = {"ansible_host": "192.0.2.7", "etcd_dns_addresses": "2001:db8::7", "etcd_peer_port": "12380"}
    first, second = look_up({"etcd1": variables, "etcd2": {"etcd_cluster_name": "events"}}).clusters
    assert (first.hosts[0].addresses, first.hosts[0].peer_port) == (("192.0.2.7", "2001:db8::7"), 12380)
    assert [host.name for host in second.hosts] == ["etcd2"]


def test_without_a_group_etcd_the_observed_hosts_are_the_members() -> None:
    hostvars = {"ns1": {}, "etcd1": observed(running("a1")), "etcd2": observed(running("a2"))}
    (cluster,) = look_up(hostvars, groups={"all": list(hostvars)}).clusters
    assert (cluster.names, cluster.is_complete) == (NAMES, True)


def test_only_an_observation_shows_where_a_member_is() -> None:
    files = ObservedFiles(environment={"ETCD_INITIAL_ADVERTISE_PEER_URLS": "https://etcd1.test:2380"})
    hostvars = {
        "etcd1": {**observed(dataclasses.replace(stopped("a1"), files=files)), "etcd_dns_addresses": "192.0.2.9"}
    }
    (host,) = look_up(hostvars).clusters[0].hosts
    assert (host.observed_addresses, host.advertised_names) == (SYSTEM.addresses, ("etcd1.test",))


@pytest.mark.parametrize(("value", "can_probe"), [(None, True), ("yes", True), (False, False), ("false", False)])
def test_a_member_can_turn_the_probes_off(value: object, can_probe: bool) -> None:
    assert look_up({"etcd1": {}, "etcd2": {"etcd_verify_ports": value}}).can_probe == can_probe


def test_the_nameservers_of_a_container_count() -> None:
    container = dataclasses.replace(running("a1"), files=ObservedFiles(unit="podman run --dns=192.0.2.54 etcd"))
    hostvars = {"etcd1": {**observed(container), "__site_resolver": {"effective_nameservers": ["192.0.2.53"]}}}
    assert look_up(hostvars).clusters[0].hosts[0].nameservers == ("192.0.2.53", "192.0.2.54")


@pytest.mark.parametrize(
    ("on_host", "in_copy", "nameservers"),
    [
        (["192.0.2.53"], "192.0.2.54", ("192.0.2.53", "192.0.2.54")),
        (["192.0.2.53"], None, None),
        (None, "192.0.2.54", None),
    ],
    ids=["both are known", "unreadable copy", "unread host"],
)
def test_the_nameservers_that_a_container_has_copied_count(
    on_host: list[str] | None, in_copy: str | None, nameservers: tuple[str, ...] | None
) -> None:
    container = dataclasses.replace(
        running("a1"),
        files=ObservedFiles(unit="docker run --env-file=etcd.env --network=host etcd"),
        process=ObservedProcess(7, "etcd", {}, 0.0),
        internal=InternalObservations(
            container_resolver=ContainerResolver((in_copy,), 0, (), True) if in_copy else None
        ),
    )
    hostvars = {"etcd1": {**observed(container), "__site_resolver": {"effective_nameservers": on_host}}}
    assert look_up(hostvars).clusters[0].hosts[0].nameservers == nameservers


def test_hosts_that_stop_serving_are_no_other_nameservers() -> None:
    absent, site = {"dnsmasq_state": "absent"}, ", dns_hosts=['192.0.2.1', '192.0.2.2', '192.0.2.3']"
    hostvars = {"192.0.2.1": absent, "192.0.2.2": absent, "192.0.2.3": {}}
    assert look_up(hostvars, site, dnsmasq_state="absent").other_nameservers == ("192.0.2.3",)
    # The variable is set for the play.
    hostvars = {address: {} for address in hostvars}
    assert look_up(hostvars, site, dnsmasq_state="absent").other_nameservers == ()
    in_own_play = look_up(hostvars, dnsmasq_state="absent", ansible_play_hosts_all=["192.0.2.1", "192.0.2.2"])
    assert in_own_play.other_nameservers == ("192.0.2.3",)
