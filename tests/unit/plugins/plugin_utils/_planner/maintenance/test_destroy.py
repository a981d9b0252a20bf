# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the plan that destroys a cluster."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedFirewall,
    ObservedProcess,
    ObservedZone,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.decommissioned import as_decommissioned
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DESTROY
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import DestroyOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    warned,
    warned_hosts,
    warnings_with,
)


@pytest.mark.parametrize(
    ("firewall", "command"),
    [
        (ObservedFirewall("ufw"), "ufw delete allow 2379,2380/tcp"),
        (ObservedFirewall("firewalld", (2380,)), "firewall-cmd --permanent --remove-port=2379/tcp &&"),
        (ObservedFirewall("firewalld", (2379, 2380), (ObservedZone("work", ("10.0.0.2",)),)), "--zone=work"),
        (ObservedFirewall("ufw", (2379, 2380)), ""),
    ],
)
def test_open_ports_are_reported(firewall: ObservedFirewall, command: str) -> None:
    scene = Scene()
    scene.observed["etcd2"] = dataclasses.replace(scene.observed["etcd2"], firewall=firewall)
    warnings = scene.plan(operation=DESTROY, destroy=("etcd",)).warnings
    assert ["etcd2" in warning and command in warning for warning in warnings] == ([True] if command else [])


def test_a_cluster_is_destroyed_only_if_it_is_named() -> None:
    refused = Scene().refused(operation=DESTROY)
    assert [one.code for one in refused.refusals] == ["destroy-unconfirmed"]
    assert "-e etcd_destroy=etcd." in refused.refusals[0].remedy
    refused = Scene().refused(operation=DESTROY, cluster="Büro 1, Süd")
    assert """-e '{etcd_destroy: ["Büro 1, Süd"]}'.""" in refused.refusals[0].remedy
    assert Scene().plan(operation=DESTROY, destroy=("other",)).kind == "nothing"
    made = Scene().plan(operation=DESTROY, destroy=("other", "etcd"))
    assert actions(made) == [dict.fromkeys(("etcd1", "etcd2", "etcd3"), DESTROY)]
    assert {(step.decommission, step.options) for step in made.turns[0].steps} == {
        (True, DestroyOptions(delete_data=False))
    }


def test_no_member_of_a_destroyed_cluster_is_left_behind() -> None:
    scene = Scene().leave_out(2)
    assert scene.refusal(operation=DESTROY, destroy=("etcd",)) == {"hosts-missing": ["etcd"]}


def test_a_member_without_a_host_in_the_inventory_is_reported() -> None:
    scene = Scene()
    del scene.desired[0], scene.observed["etcd1"]
    (warning,) = scene.plan(operation=DESTROY, destroy=("etcd",)).warnings
    assert all(value in warning for value in ("etcd1", scene.ids[1], "http://10.0.0.1:2380"))


def test_a_proxy_of_another_tool_outlives_the_cluster() -> None:
    made = Scene().change(2, "files", unmanaged_proxy=True).plan(operation=DESTROY, destroy=("etcd",))
    assert warned_hosts(made) == [["etcd2"]]
    assert "etcd-proxy.service" in warned(made)


def test_an_interrupted_destruction_continues_on_the_remaining_hosts() -> None:
    scene = Scene()
    for host in ("etcd1", "etcd2"):
        scene.observed[host] = as_decommissioned(scene.observed[host])
    made = scene.plan(operation=DESTROY, destroy=("etcd",), delete_data=True)
    assert (actions(made), made.warnings) == ([{"etcd3": DESTROY}], ())
    assert made.turns[0].steps[0].options == DestroyOptions(delete_data=True)
    scene.observed["etcd3"] = as_decommissioned(scene.observed["etcd3"])
    assert scene.plan(operation=DESTROY).kind == "nothing"


@pytest.mark.parametrize(
    ("part", "changes"),
    [
        ("files", {"environment": {}}),
        ("files", {"proxy": True}),
        ("", {"process": ObservedProcess(7, "/etcd", {}, 0.0)}),
    ],
    ids=["configuration", "proxy", "process"],
)
def test_a_host_without_data_is_cleaned_up(part: str, changes: dict[str, t.Any]) -> None:
    made = Scene(formed=False).change(2, part, **changes).plan(operation=DESTROY, destroy=("etcd",))
    assert actions(made) == [{"etcd2": DESTROY}]


def test_a_url_without_a_port_has_no_firewall_rule() -> None:
    scene = Scene().set_desired(2, client_urls=("https://kv.example.com",)).change(2, firewall=ObservedFirewall("ufw"))
    assert warnings_with(scene.plan(operation=DESTROY, destroy=("etcd",)), "`ufw delete allow 2380/tcp`")
