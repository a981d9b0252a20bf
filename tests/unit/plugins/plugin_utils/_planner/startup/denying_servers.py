# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds servers that deny requests."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import client_url


def denying(scene: Scene) -> Scene:
    """Make all servers deny access because of an expired certificate."""
    for number in range(1, len(scene.desired) + 1):
        local = ObservedEndpoint(client_url(number), False, "certificate has expired", denied=True)
        scene.change(number, local=local)
    return scene
