# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a guess of the controller never replaces a record that members use."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.served_names import parse_served_names
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import (
    ClusterHost,
    ClusterUsage,
    DerivedRecord,
    HostAddress,
    Usage,
    is_record_address,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.derived_records import plan_record_edits

NAME, DOUBLED = "a.one.test", "a.one.test.one.test"
OUTER, OWN, SECOND = "203.0.113.1", "10.0.0.1", "10.1.0.1"


def config(address: str, name: str = NAME) -> str:
    """Return the records of one member as the role renders them."""
    addressed = f"local=/{name}/\nserver=/*.{name}/#\nhost-record={name},{address}\n" if address else ""
    return f"srv-host=_etcd-server._tcp.one.test,{name},2380\n{addressed}"


def serve(served: str, connection: str, *own: str, is_member: bool = True, previous_name: str = "") -> str:
    """Return the configuration after a run that has seen these own addresses of the member's host."""
    host = ClusterHost("a", observed_addresses=own, advertised_names=(NAME,) if own and is_member else ())
    record = DerivedRecord(NAME, previous_name, HostAddress(connection, own[0] if own else ""))
    usage = Usage(clusters=(ClusterUsage((host,)),), derived_records=(record,))
    requested = config(next(filter(is_record_address, (*own, connection)), ""))
    return plan_record_edits(served, "", [NAME], usage).edit_config(requested)


def addresses(text: str) -> tuple[str, ...]:
    return parse_served_names(text)[NAME].addresses


def test_the_own_address_stays_in_a_run_without_the_host() -> None:
    served = serve("", OUTER, OWN, is_member=False)
    assert addresses(served) == (OWN,)
    assert serve(served, OUTER) == serve(served, OUTER, OWN) == served


def test_the_own_address_stays_while_the_host_has_it() -> None:
    served = serve("", OUTER, OWN)
    assert serve(served, OUTER, SECOND, OWN) == served
    assert addresses(serve(served, OUTER, SECOND)) == (SECOND,)


@pytest.mark.parametrize("served", [config(OWN), serve("", OUTER, OWN)], ids=["direct", "NAT"])
def test_an_unobserved_host_can_move(served: str) -> None:
    assert serve(served, "203.0.113.2") == config("203.0.113.2")


@pytest.mark.parametrize(("connection", "served"), [(OUTER, config(OUTER)), ("a.example.org", config(""))])
def test_only_an_existing_member_keeps_the_record_of_an_earlier_release(connection: str, served: str) -> None:
    assert serve(served, connection, OWN) == served
    assert addresses(serve(served, connection, OWN, is_member=False)) == (OWN,)


@pytest.mark.parametrize("connection", [OUTER, "a.example.org"])
def test_a_member_keeps_its_own_address_if_ansible_reaches_it_in_another_way(connection: str) -> None:
    assert addresses(serve(config(OWN), connection, OWN)) == (OWN,)


def test_a_doubled_name_stays_only_where_it_is_served() -> None:
    assert serve(config(OWN, DOUBLED), OWN, previous_name=DOUBLED) == config(OWN, DOUBLED)
    assert serve("", OWN, previous_name=DOUBLED) == config(OWN)
    assert serve(f"# withdrawn: {config(OWN, DOUBLED)}", OWN, previous_name=DOUBLED) == config(OWN)


def test_the_hosts_file_gets_the_same_edits() -> None:
    usage = Usage(derived_records=(DerivedRecord(NAME, DOUBLED, HostAddress(OUTER)),))
    served = f"{config('', DOUBLED)}# Ansible reaches {DOUBLED} at {OUTER}\n"
    edits = plan_record_edits(served, f"{OWN} {DOUBLED}", [NAME], usage)
    assert edits.edit_hosts(f"{OUTER} {NAME}\n{SECOND} ba.one.test") == f"{OWN} {DOUBLED}\n{SECOND} ba.one.test"


def test_the_own_address_stays_if_the_peers_have_shown_the_doubled_name() -> None:
    usage = Usage(derived_records=(DerivedRecord(NAME, DOUBLED, HostAddress(OUTER)),))
    served = f"{config(OWN, DOUBLED)}# Ansible reaches {DOUBLED} at {OUTER}\n"
    assert plan_record_edits(served, "", [DOUBLED], usage).edit_config(config(OUTER, DOUBLED)) == served
