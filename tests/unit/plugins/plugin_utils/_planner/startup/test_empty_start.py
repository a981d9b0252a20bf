# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when etcd_start_empty replaces a cluster whose data no host has."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import GONE
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, blank, cases_of

CONSENT = ("etcd",)


def emptied() -> Scene:
    return Scene().wipe(1, 2, 3).change_all("data", missing_mounts=())


def list_cases(scene: Scene, **options: t.Any) -> set[str]:
    return {case for refusal in scene.refused(**options).refusals for case in cases_of(refusal)}


@pytest.mark.parametrize("record", ["", "cluster.json records it"])
def test_emptied_hosts_lose_their_servers_before_any_member_starts(record: str) -> None:
    scene = emptied()
    blank(scene, 3)
    plan = scene.change_all("data", missing_mounts=()).plan(start_empty=CONSENT, lost_cluster=record)
    cleanup, start = plan.turns
    assert [(step.host, step.decommission, step.last_index) for step in cleanup.steps] == [
        ("etcd1", True, 0),
        ("etcd2", True, 0),
    ]
    assert [step.action for step in start.steps] == ["bootstrap"] * 3
    assert any("EMPTY" in warning for warning in plan.warnings)


@pytest.mark.parametrize("names", [(), ("other",)])
def test_the_refusal_names_the_consent(names: tuple[str, ...]) -> None:
    assert "quorum-lost/emptied" in list_cases(emptied(), start_empty=names)


OBSTACLES: dict[str, t.Callable[[Scene], Scene]] = {
    "absent host": lambda scene: scene.leave_out(2),
    "unmounted disk": lambda scene: scene.change(2, "data", missing_mounts=("/var/lib/etcd",)),
    "unknown mounts": lambda scene: scene.change(2, "data", missing_mounts=None),
    "moved data": lambda scene: scene.change(2, "data", moves=(DataMove("/a", "/b", problem="is older"),)),
    "open WAL": lambda scene: scene.change(2, "data", held=True),
    "database without a WAL": lambda scene: scene.change(2, "data", state="incomplete", salvage=GONE),
    "running server": lambda scene: scene.change(2, process=Scene().observed["etcd2"].process),
}


@pytest.mark.parametrize("obstacle", OBSTACLES)
def test_any_doubt_voids_the_consent(obstacle: str) -> None:
    scene = OBSTACLES[obstacle](emptied())
    expected = "quorum-lost/consent-lacks-hosts" if scene.absent else "quorum-lost/consent-void"
    assert expected in list_cases(scene, start_empty=CONSENT)
    assert {"quorum-lost/not-empty", "quorum-lost/emptied"} & list_cases(scene) == {"quorum-lost/not-empty"}


def new_machines() -> Scene:
    return Scene(formed=False).change_all("data", missing_mounts=())


@pytest.mark.parametrize("names", [(), CONSENT])
@pytest.mark.parametrize("obstacle", ["unmounted disk", "unknown mounts", "moved data", "database without a WAL"])
def test_a_sign_of_data_also_counts_on_a_host_without_a_configuration(obstacle: str, names: tuple[str, ...]) -> None:
    scene = OBSTACLES[obstacle](new_machines())
    assert list_cases(scene, start_empty=names, lost_cluster="a record") == {"cluster-lost/signs-of-data"}


@pytest.mark.parametrize("names", [(), CONSENT])
@pytest.mark.parametrize("bootstrap", [None, {"ETCD_INITIAL_CLUSTER_STATE": "existing"}], ids=["joined", "joining"])
def test_the_data_of_a_standby_counts_even_without_a_record(
    bootstrap: dict[str, str] | None, names: tuple[str, ...]
) -> None:
    scene = Scene(2).down(1, 2).set_desired(2, stands_by=True).change(2, "files", bootstrap=bootstrap)
    blank(scene, 1).change_all("data", missing_mounts=())
    assert list_cases(scene, start_empty=names) == {"cluster-lost/signs-of-data"}


def test_leftovers_without_keys_do_not_count() -> None:
    scene = new_machines().change(2, "data", state="incomplete")
    assert scene.plan(start_empty=CONSENT, lost_cluster="a record").kind == "bootstrap"


def test_one_member_with_data_voids_the_consent() -> None:
    scene = Scene().down(1).wipe(2, 3).change_all("data", missing_mounts=())
    assert "quorum-lost/consent-void" in list_cases(scene, start_empty=CONSENT)
    assert "etcd_start_empty" not in str(scene.refused())


@pytest.mark.parametrize("stopped", [(), (1, 2, 3)])
def test_a_cluster_with_its_data_ignores_the_consent(stopped: tuple[int, ...]) -> None:
    scene = Scene().down(*stopped)
    assert scene.plan(start_empty=CONSENT) == scene.plan()
