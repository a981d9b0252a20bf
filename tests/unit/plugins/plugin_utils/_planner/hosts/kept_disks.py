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
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, bare, blank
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
    scene = Scene()
    scene.world.shows_silent_peers = True
    return reimage(scene.down(3), 3)


def all_reimaged(size: int = 3) -> Scene:
    """Return new machines, a controller that has a record of their cluster, and the user's consent."""
    numbers = range(1, size + 1)
    scene = reimage(Scene(size).down(*numbers), *numbers)
    cluster_id = scene.observed["etcd1"].data.cluster_id
    scene.options = dataclasses.replace(scene.options, recorded_ids=(cluster_id,), old_machines_gone=("etcd",))
    return scene


def without_consent(scene: Scene) -> Scene:
    scene.options = dataclasses.replace(scene.options, old_machines_gone=())
    return scene


def end_wals(scene: Scene, *ends: tuple[int, int]) -> Scene:
    """Give the hosts, in their order, WALs of one term with a last index and a commit index."""
    for number, (last_index, commit_index) in enumerate(ends, start=1):
        scene.change(number, "data", last_term=2, last_index=last_index, commit_index=commit_index)
    return scene


def two_outdated() -> Scene:
    return end_wals(all_reimaged(), (50, 49), (10, 10), (10, 9))


def disk_of_removed_member() -> Scene:
    """Return four new machines, of which the last has the disk of a member that the others have removed."""
    scene = end_wals(all_reimaged(4), (50, 49), (50, 49), (50, 49), (10, 9))
    urls = {scene.ids[number]: (peer_url(number),) for number in (1, 2, 3)}
    for number in (1, 2, 3):
        scene.change(number, "data", peer_urls=urls, voter_ids=tuple(urls))
    return scene


def disk_ahead_of_quorum() -> Scene:
    return one_reimaged().change(3, "data", last_index=50, commit_index=49)


def disk_of_former_sole_voter() -> Scene:
    scene = one_reimaged()
    return scene.change(3, "data", voter_ids=(scene.ids[3],))


def detach_disk(scene: Scene, number: int) -> Scene:
    return blank(scene, number).change(number, "internal", unconfigured_data=None)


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
    running = one_reimaged()
    scene.desired[:0] = running.desired[:2]
    scene.observed.update({host: running.observed[host] for host in ("etcd1", "etcd2")})


def with_scheme(scene: Scene, scheme: str) -> Scene:
    for number in (1, 2, 3):
        scene.set_desired(number, peer_urls=(f"{scheme}://10.0.1.{number}:2380",))
    return scene
