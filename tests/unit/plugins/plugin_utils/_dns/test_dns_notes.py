# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when a plan has notes about the DNS hosts."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.content_changes import SAME_NAMESERVERS
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.notes import (
    may_change_nameservers,
    note_kept_nameservers,
    note_own_client_records,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import CHANGED, Scene
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec


@pytest.mark.parametrize(
    ("host", "description", "expected"),
    [
        ("etcd1", "nameservers: 192.0.2.1 → 192.0.2.53", True),
        ("etcd1", SAME_NAMESERVERS, False),
        ("etcd3", "nameservers: 192.0.2.1 → 192.0.2.53", False),
    ],
    ids=["other nameservers", "other options", "new host"],
)
def test_only_the_nameservers_of_existing_members_count(host: str, description: str, expected: bool) -> None:
    change = PlannedChange("dns-resolver", "/etc/resolv.conf", (host,), description)
    assert may_change_nameservers([change], Scene().wipe(3).observed) is expected


@pytest.mark.parametrize(("dns_hosts", "noted"), [(("dns1",), ["etcd3"]), ((), [])])
def test_a_removed_host_is_said_to_keep_its_nameservers(dns_hosts: tuple[str, ...], noted: list[str]) -> None:
    notes = note_kept_nameservers(spec(bootstrap="dns", dns_hosts=dns_hosts), Scene().plan(remove=("etcd3",)))
    assert [note.split()[0] for note in notes] == noted


@pytest.mark.parametrize(
    ("dns_hosts", "remove", "is_noted"), [((), ("etcd3",), True), (("dns1",), ("etcd3",), False), ((), (), False)]
)
def test_new_members_outdate_the_records_for_clients_in_own_dns(
    dns_hosts: tuple[str, ...], remove: tuple[str, ...], is_noted: bool
) -> None:
    scene, common = Scene(), spec(bootstrap="dns", dns_domain="kv.test", dns_hosts=dns_hosts)
    notes = note_own_client_records(common, scene.plan(remove=remove), scene.desired, scene.observed)
    assert [note.split()[-1] for note in notes] == ["_etcd-client._tcp.kv.test"] * is_noted


@pytest.mark.parametrize(("port", "is_noted"), [(2379, False), (4001, True)])
def test_a_restart_only_outdates_these_records_with_another_client_url(port: int, is_noted: bool) -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    desired = [
        dataclasses.replace(member, client_urls=(member.client_urls[0].replace("2379", str(port)),))
        for member in scene.desired
    ]
    notes = note_own_client_records(spec(bootstrap="dns"), scene.plan(), desired, scene.observed)
    assert any(notes) is is_noted
