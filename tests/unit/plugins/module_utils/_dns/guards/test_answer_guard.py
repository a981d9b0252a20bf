# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the names which members use still lead to these members after a change."""

from __future__ import annotations

import dataclasses
import socket
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards import answer_guard
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.address_changes import (
    AddressChange,
    Reply,
    cuts_member_off,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.answer_guard import AnswerGuard
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.served_names import parse_served_names
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import (
    ClusterHost,
    ClusterUsage,
    Membership,
    RunIntent,
    Usage,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import Answer, DnsProblem, Resolver
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.served_records import records
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NAME, PEER_NAME = "etcd1.example.test", "etcd2.example.test"
OLD, NEW, PEER = "192.0.2.1", "192.0.2.11", "192.0.2.2"
RUNNING, UNUSED = "127.0.0.1", "127.0.0.2"
ACCEPTED, REFUSED, NONE = Reply.ACCEPTED, Reply.REFUSED, Reply.NONE


def observed_at(*addresses: str) -> Usage:
    """Return the usage of two members. The first member's host has these addresses, or is unobserved without any."""
    hosts = (
        ClusterHost("etcd1", observed_addresses=addresses, advertised_names=(NAME,) if addresses else ()),
        ClusterHost("etcd2", observed_addresses=(PEER,), advertised_names=(PEER_NAME,)),
    )
    return Usage(clusters=(ClusterUsage(hosts, (NAME, PEER_NAME), is_complete=bool(addresses)),))


def unconfirmed_at(*addresses: str) -> Usage:
    """Return ``observed_at`` for a run that has not found the first member on its host."""
    return dataclasses.replace(
        observed_at(*addresses), intent=RunIntent(membership=Membership(unconfirmed_names=(NAME,)))
    )


@pytest.mark.parametrize(
    ("before", "after", "usage", "is_cut_off"),
    [
        pytest.param({OLD: ACCEPTED}, {NEW: NONE}, observed_at(OLD), True, id="unused address"),
        pytest.param({OLD: ACCEPTED}, {NEW: REFUSED}, observed_at(OLD), True, id="other machine"),
        pytest.param({OLD: ACCEPTED}, {PEER: ACCEPTED}, observed_at(OLD), True, id="other member"),
        pytest.param({OLD: ACCEPTED}, {"127.0.0.1": ACCEPTED}, observed_at(OLD), True, id="loopback"),
        pytest.param({OLD: ACCEPTED}, {NEW: NONE}, observed_at(), True, id="unobserved, unused address"),
        pytest.param({OLD: ACCEPTED}, {NEW: REFUSED}, observed_at(), False, id="unobserved, or replaced machine"),
        pytest.param({OLD: ACCEPTED}, {NEW: REFUSED}, observed_at(OLD, NEW), False, id="not listening there yet"),
        pytest.param({OLD: ACCEPTED}, {NEW: ACCEPTED}, observed_at(OLD), False, id="NAT"),
        pytest.param({OLD: ACCEPTED}, {NEW: NONE, OLD: ACCEPTED}, observed_at(OLD), False, id="one address works"),
        pytest.param({OLD: NONE}, {NEW: NONE}, observed_at("10.0.0.1"), False, id="moved behind NAT"),
        pytest.param({OLD: REFUSED}, {NEW: NONE}, observed_at(OLD), False, id="stopped"),
        pytest.param({PEER: ACCEPTED}, {NEW: NONE}, observed_at(OLD), False, id="repair of a wrong address"),
        pytest.param({OLD: ACCEPTED}, {NEW: REFUSED}, unconfirmed_at(NEW), True, id="replaced machine"),
        pytest.param({OLD: ACCEPTED}, {NEW: ACCEPTED}, unconfirmed_at(NEW), True, id="replaced machine still runs"),
        pytest.param({OLD: ACCEPTED}, {NEW: REFUSED}, unconfirmed_at(), True, id="replaced machine is absent"),
        pytest.param({OLD: ACCEPTED}, {NEW: ACCEPTED}, unconfirmed_at(), False, id="second address of an absent host"),
        pytest.param({OLD: ACCEPTED}, {NEW: REFUSED}, unconfirmed_at(OLD, NEW), False, id="second address, no quorum"),
        pytest.param({OLD: REFUSED}, {NEW: REFUSED}, unconfirmed_at(NEW), False, id="stopped before its move"),
        pytest.param({PEER: ACCEPTED}, {NEW: REFUSED}, unconfirmed_at(NEW), False, id="swapped addresses"),
        pytest.param({OLD: ACCEPTED}, {NEW: ACCEPTED}, observed_at(NEW), False, id="DNS host has missed a replacement"),
    ],
)
def test_only_a_proven_mistake_counts(
    before: dict[str, Reply], after: dict[str, Reply], usage: Usage, is_cut_off: bool
) -> None:
    change = AddressChange(NAME, tuple(before), tuple(after), (2380,))
    assert cuts_member_off(change, {**before, **after}, usage) == is_cut_off


@pytest.fixture
def port(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[int]:
    """Yield the peer port of a member that only listens at the address ``RUNNING``."""
    monkeypatch.setattr(answer_guard, "_SETTLE_SECONDS", 0.0)
    with socket.create_server((RUNNING, 0)) as member:
        yield member.getsockname()[1]


def guard(port: int, address: str = RUNNING, usage: Usage | None = None) -> AnswerGuard:
    before, after = (parse_served_names(records(NAME, port, served)) for served in (RUNNING, address))
    return AnswerGuard(before, after, usage or observed_at(RUNNING))


def test_a_name_keeps_the_address_at_which_its_member_runs(port: int) -> None:
    def move_stopped_member() -> None:
        with socket.socket() as closed:
            closed.bind((RUNNING, 0))
            guard(closed.getsockname()[1], UNUSED).check_records()

    tried(
        guard(port, UNUSED).check_records,
        guard(port, UNUSED, observed_at(RUNNING, UNUSED)).check_records,
        guard(port, UNUSED, dataclasses.replace(observed_at(RUNNING), can_probe=False)).check_records,
        move_stopped_member,
        mentions=["outdated", "etcd_dns_addresses", "etcd_verify_ports"],
    )


def test_desired_names_are_protected_unless_they_are_known_to_be_unused(port: int) -> None:
    assert guard(port, usage=Usage()).names == [NAME]
    assert guard(port, usage=Usage(clusters=(ClusterUsage(is_complete=True),))).names == []


class Nameserver(Resolver):
    """A nameserver with an IPv4 address for each name in ``records``, which is ``None`` while it is down."""

    def __init__(self, address: str, records: t.Mapping[str, str] | None) -> None:
        super().__init__(address)
        self.records = records

    def ask(self, name: str, kind: str, timeout: float) -> Answer:
        if self.records is None:
            raise DnsProblem("Connection refused", answered=False)
        address = self.records.get(name.rstrip("."))
        return Answer(((address,),)) if address and kind == "A" else Answer()


def change_answers(port: int, before: t.Mapping[str, str] | None, after: t.Mapping[str, str] | None) -> None:
    nameserver = Nameserver("192.0.2.54", before)
    verify = guard(port).remember_answers([nameserver])
    nameserver.records = after
    verify()


@pytest.mark.parametrize("after", [None, {}, {NAME: UNUSED}], ids=["down", "hidden", "wrong address"])
def test_a_name_must_still_lead_to_its_member(port: int, after: dict[str, str] | None) -> None:
    pytest.importorskip("dns", reason="the answers are only verified with dnspython")
    tried(
        lambda: change_answers(port, {NAME: RUNNING}, after),
        lambda: change_answers(port, {NAME: RUNNING}, {NAME: RUNNING}),
        mentions=["dnsmasq_records", "dnsmasq_hosts_file", "dnsmasq_upstream"],
    )


def test_a_used_name_from_an_upstream_nameserver_must_still_resolve(port: int) -> None:
    pytest.importorskip("dns", reason="the answers are only verified with dnspython")
    with pytest.raises(Refused, match=PEER_NAME):
        change_answers(port, {NAME: RUNNING, PEER_NAME: UNUSED}, {NAME: RUNNING})


@pytest.mark.parametrize("before", [None, {}, {NAME: UNUSED}], ids=["down", "hidden", "wrong address"])
def test_a_fault_does_not_block_its_repair_or_another_change(port: int, before: dict[str, str] | None) -> None:
    pytest.importorskip("dns", reason="the answers are only verified with dnspython")
    change_answers(port, before, {NAME: RUNNING})
    change_answers(port, before, before)
