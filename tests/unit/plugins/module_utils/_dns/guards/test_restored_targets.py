# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which SRV records a DNS host serves after a restore."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.record_guard import Served
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.restored_targets import (
    Publication,
    publish_restored_members,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.served_names import (
    parse_served_names,
    withdraw_peers,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ClusterUsage, RunIntent, Usage
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.served_records import records


def render(names: str, port: int = 2380) -> str:
    """Return the records of a member for each letter."""
    return "".join(
        records(f"{name}.one.test", port, f"192.0.2.{ord(name)}")
        + f"srv-host=_etcd-client-ssl._tcp.one.test,{name}.one.test,{port - 1}\n"
        for name in names
    )


def publish(config: str, desired: str, restored: str, **intent: t.Any) -> Publication:
    names = tuple(f"{name}.one.test" for name in restored)
    intent = {"restored_peer_urls": tuple(f"https://{name}:2380" for name in names), **intent}
    usage = Usage(clusters=(ClusterUsage(names=names),), intent=RunIntent(**intent))
    return publish_restored_members(Served("", config), desired, "", usage)


def list_srv_lines(config: str) -> list[str]:
    return sorted(line for line in config.splitlines() if line.startswith("srv-host="))


@pytest.mark.parametrize(
    ("desired", "restored", "intent", "published", "is_outdated"),
    [
        pytest.param("cd", "cd", {}, "cd", False, id="survivor and new host"),
        pytest.param("abc", "c", {}, "c", False, id="lost hosts are still in the inventory"),
        pytest.param("abc", "c", {"restored_peer_urls": ("https://192.0.2.99:2380",)}, "c", False, id="IP address"),
        pytest.param("d", "d", {"is_declared_replacement": True}, "d", False, id="declared replacement"),
        pytest.param("d", "", {"is_declared_replacement": True}, "abc", True, id="not verified yet"),
        pytest.param("d", "", {}, "abc", True, id="drill"),
        pytest.param("d", "d", {}, "abc", True, id="repeated drill"),
        pytest.param("abc", "", {}, "abc", False, id="same names"),
        pytest.param("d", "", {"absent_names": ("d.one.test",)}, "abc", False, id="excluded by --limit"),
    ],
)
def test_only_a_verified_replacement_gets_the_srv_records(
    desired: str, restored: str, intent: dict[str, t.Any], published: str, is_outdated: bool
) -> None:
    other_cluster = records("a.other.test", 2380)
    before = withdraw_peers(render("abcd"), ["d.one.test:2380"]) + other_cluster
    after = publish(before, render(desired), restored, **intent)
    assert list_srv_lines(after.config) == list_srv_lines(render(published) + other_cluster)
    assert after.is_outdated == is_outdated
    assert all(served.addresses for served in parse_served_names(after.config).values())
    assert publish(after.config, render(desired), restored, **intent) == after


def test_a_restored_member_may_have_another_scheme() -> None:
    after = publish(render("a").replace("-ssl", ""), render("a"), "a")
    assert list_srv_lines(after.config) == list_srv_lines(render("a"))


def test_members_that_share_a_name_are_told_apart_by_their_ports() -> None:
    both = render("a", 2480) + render("a")
    assert list_srv_lines(publish(both, both, "a").config) == list_srv_lines(render("a"))
