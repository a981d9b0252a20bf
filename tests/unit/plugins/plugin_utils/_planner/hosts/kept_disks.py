# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build scenes in which new machines have the data disks of members."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.unconfigured_data import (
    ServerAtStoredUrl,
    UnconfiguredData,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, bare
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, peer_url

CLUSTER_ID = Scene().observed["etcd1"].data.cluster_id


def reimage(scene: Scene, *numbers: int) -> Scene:
    """Give each stopped member a new machine with another name and address."""
    for number in numbers:
        bare(scene, number).change(number, "service", exists=False, enabled=False)
        scene.set_desired(number, name=f"new{number}", peer_urls=(f"http://10.0.1.{number}:2380",))
        show(scene, number)
    return scene


def show(scene: Scene, number: int, *servers: ServerAtStoredUrl, cluster_version: str = "3.6.0") -> Scene:
    """Set what a host with a kept disk observes."""
    return scene.change(number, "internal", unconfigured_data=UnconfiguredData(cluster_version, servers=servers))


def answer(scene: Scene, number: int, **changes: t.Any) -> ServerAtStoredUrl:
    """Return the answer of a member of the cluster at its original peer URL."""
    server = ServerAtStoredUrl(scene.ids[number], host_name(number), peer_url(number), cluster_id=CLUSTER_ID)
    return dataclasses.replace(server, **changes)


def one_reimaged() -> Scene:
    return reimage(Scene().down(3), 3)


def all_reimaged() -> Scene:
    """Return three new machines, and a controller that has a record of their cluster."""
    scene = reimage(Scene().down(1, 2, 3), 1, 2, 3)
    scene.options = dataclasses.replace(scene.options, recorded_ids=(CLUSTER_ID,))
    return scene


def clone_of_running_member() -> Scene:
    scene = one_reimaged()
    return show(scene, 3, answer(scene, 3))


def clone_beside_running_cluster() -> Scene:
    """Return an inventory with only a clone of the third member, whose original is down."""
    scene = all_reimaged()
    del scene.desired[:2], scene.observed["etcd1"], scene.observed["etcd2"]
    return show(scene, 3, answer(scene, 1), answer(scene, 2))


def add_running_members(scene: Scene) -> None:
    """Add the machines that ``clone_beside_running_cluster`` lacks to the inventory."""
    running = Scene().down(3)
    scene.desired[:0] = running.desired[:2]
    scene.observed.update({host: running.observed[host] for host in ("etcd1", "etcd2")})


def with_scheme(scene: Scene, scheme: str) -> Scene:
    for number in (1, 2, 3):
        scene.set_desired(number, peer_urls=(f"{scheme}://10.0.1.{number}:2380",))
    return scene
