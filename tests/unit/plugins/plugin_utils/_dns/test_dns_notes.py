# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when a plan has notes about the DNS hosts."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.content_changes import SAME_NAMESERVERS
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.notes import (
    may_change_nameservers,
    note_kept_nameservers,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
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
