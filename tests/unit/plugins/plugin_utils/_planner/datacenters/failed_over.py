# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the scene after a failover."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, ObservedFence
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

RECORD = FenceRecord({"etcd1": peer_url(1), "fra1": "http://10.9.0.1:2380"}, ("9",))


def after_failover(record: FenceRecord = RECORD) -> Scene:
    """Return a cluster in which etcd1 has taken over from fra1, and two members have joined since."""
    scene = Scene()
    for number in (1, 2, 3):
        scene.change(number, fence=ObservedFence(record, watcher="running"))
    return scene
