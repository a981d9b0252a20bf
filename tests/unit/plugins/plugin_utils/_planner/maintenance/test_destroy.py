# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what the destruction of a cluster says about the firewall."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFirewall, ObservedZone
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DESTROY
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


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
