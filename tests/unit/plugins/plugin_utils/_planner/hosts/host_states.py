# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds hosts with unmanaged servers, damaged data or the data of another cluster."""

from __future__ import annotations

import dataclasses

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedProcess,
    ObservedSalvage,
    Status,
    Versions,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


def unmanaged(scene: Scene) -> Scene:
    """Turn the cluster into an unmanaged cluster, whose servers have other units and use flags."""
    for desired in scene.desired:
        number = int(desired.host[-1])
        process = scene.observed[desired.host].process
        scene.change(number, "files", environment=None, unit="[Service]\nExecStart=/usr/bin/etcd\n", release=None)
        if process is not None:
            flags = {"ETCD_NAME": desired.name, "ETCD_QUOTA_BACKEND_BYTES": "8589934592"}
            words = ("--name", desired.name)
            other = dataclasses.replace(process, environment=flags, executable="/usr/bin/etcd", arguments=words)
            scene.change(number, process=other)
    return scene


def packaged(scene: Scene, *numbers: int, unused: bool = True) -> Scene:
    """Give these hosts an etcd server that a package has started automatically."""
    member = Member("8e9e05c52164694d", "host", ("http://localhost:2380",), ("http://localhost:2379",))
    status = Status(member.id, "cdf818194e3a8c32", "3.4.23", leader_id=member.id)
    local = ObservedEndpoint("http://127.0.0.1:2379", True, "", Versions("3.4.23", "3.4.0"), status, (member,))
    data = ObservedData(
        "/var/lib/etcd/default", "/var/lib/etcd/default/member/wal", "initialised", member.id, unused=unused
    )
    for number in numbers:
        scene.change(
            number, local=local, data=data, process=ObservedProcess(7, "/usr/bin/etcd", {"ETCD_NAME": "host"}, 0.0)
        )
    return scene


RECOVERABLE = ObservedSalvage("db is truncated", "WAL", term=2, index=100, entries=100)
GONE = ObservedSalvage("db is truncated", loss="the WAL does not reach back to the first write")


def serving_without_wal(scene: Scene, *numbers: int) -> Scene:
    """Let members keep serving after their WAL files were deleted."""
    for number in numbers:
        scene.change(number, "data", state="incomplete", member_id="", cluster_id="", last_index=None)
    return scene


def damaged(scene: Scene, salvage: ObservedSalvage, *numbers: int) -> Scene:
    """Stop these members, and let their data be damaged."""
    scene.down(*numbers)
    for number in numbers:
        scene.change(number, "data", salvage=salvage, damage=salvage.fault)
    return scene


NEW = "abcdef"


def parted(*, restored: bool = True, size: int = 3) -> Scene:
    """Return a scene in which etcd1 was cut off and forms its own cluster, while the other members still serve."""
    scene = Scene(size)
    observed = scene.observed["etcd1"]
    local = observed.local
    assert local is not None
    assert local.status is not None
    member = Member("a1", "etcd1", scene.desired[0].peer_urls, scene.desired[0].client_urls)
    status = dataclasses.replace(local.status, member_id="a1", leader_id="a1", cluster_id=NEW)
    former = {"restored": 9, "former_ids": (observed.data.cluster_id,)} if restored else {}
    scene.change(1, "data", member_id="a1", cluster_id=NEW, **former)
    return scene.change(1, local=dataclasses.replace(local, status=status, members=(member,)))


def taken(size: int = 3) -> Scene:
    """Return a scene whose inventory has only etcd1 of an existing cluster, and a new host."""
    scene = Scene(size).more(size + 1)
    scene.desired = [scene.desired[0], scene.desired[-1]]
    scene.observed = {desired.host: scene.observed[desired.host] for desired in scene.desired}
    return scene


DEFAULT_CLUSTER, DEFAULT_MEMBER = "cdf818194e3a8c32", "8e9e05c52164694d"


def serves(scene: Scene, number: int, own: str, members: tuple[Member, ...], cluster: str, revision: int = 5) -> None:
    """Let a host serve as the member ``own`` of a cluster, whose first member is the leader."""
    local = scene.observed[f"etcd{number}"].local
    assert local is not None
    assert local.status is not None
    status = dataclasses.replace(
        local.status, member_id=own, leader_id=members[0].id, cluster_id=cluster, revision=revision
    )
    scene.change(number, "data", member_id=own, cluster_id=cluster)
    scene.change(number, local=dataclasses.replace(local, status=status, members=members))


def restored_on_each(newest: int = 1) -> Scene:
    """Return a cluster after ``etcdutl snapshot restore`` without options on each host."""
    scene = Scene()
    for number, desired in enumerate(scene.desired, start=1):
        member = Member(DEFAULT_MEMBER, desired.name, ("http://localhost:2380",), desired.client_urls)
        serves(scene, number, DEFAULT_MEMBER, (member,), DEFAULT_CLUSTER, revision=9 if number == newest else 5)
    return scene
