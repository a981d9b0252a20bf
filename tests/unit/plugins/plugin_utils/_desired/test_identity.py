# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec, cluster_identity
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


def specs_of(scene: Scene) -> tuple[MemberSpec, ...]:
    return tuple(
        MemberSpec(
            host=desired.host,
            cluster="etcd",
            name=desired.name,
            address=desired.peer_urls[0].split("/")[2].rpartition(":")[0],
            version=desired.version,
            release=desired.release,
            data_dir=desired.data_dir,
            config_dir=desired.config_dir,
            service=desired.service,
            machine=desired.host,
            reached_at=f"{desired.host}.example",
        )
        for desired in scene.desired
    )


def with_cluster_id(observed: ObservedHost, cluster_id: str) -> ObservedHost:
    return dataclasses.replace(
        observed, local=None, data=dataclasses.replace(observed.data, state="initialised", cluster_id=cluster_id)
    )


def test_members_show_their_cluster_also_when_they_are_down() -> None:
    scene = Scene()
    shown = cluster_identity(specs_of(scene), scene.observed)
    assert len(shown.ids) == 1
    assert shown.members == tuple(desired.name for desired in scene.desired)
    assert {f"{desired.host}.example:2380" for desired in scene.desired} <= set(shown.addresses)
    assert cluster_identity(specs_of(scene), scene.down(1, 2, 3).observed).is_same(shown)


def test_members_outside_the_run_count() -> None:
    scene = Scene()
    listed = {url.partition("//")[2] for member in scene.listed for url in member.peer_urls}
    shown = cluster_identity(specs_of(scene)[:1], scene.observed)
    assert listed <= set(shown.addresses)
    assert set(shown.members) == {member.name for member in scene.listed}


def test_leftover_data_of_another_cluster_does_not_count() -> None:
    scene = Scene()
    present = cluster_identity(specs_of(scene), scene.observed).ids
    first = scene.desired[0].host
    scene.observed[first] = with_cluster_id(scene.observed[first], "abc")
    assert cluster_identity(specs_of(scene), scene.observed).ids == present


def test_hosts_without_a_cluster_have_no_id() -> None:
    blank = Scene(formed=False)
    shown = cluster_identity(specs_of(blank), blank.observed)
    assert shown.ids == ()
    assert len(shown.addresses) == 6
    first = blank.desired[0].host
    packaged = with_cluster_id(blank.observed[first], "def")
    blank.observed[first] = dataclasses.replace(packaged, data=dataclasses.replace(packaged.data, unused=True))
    assert cluster_identity(specs_of(blank), blank.observed).ids == ()
