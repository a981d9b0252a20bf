# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the checks of a host on which a server starts."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Listener
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import CHANGED, Scene, actions

CONTAINER_UNIT = "[Service]\nExecStart=/usr/bin/docker run --publish=0.0.0.0:2379:2379 etcd\n"
SNAPSHOT = Source("controller", "a snapshot", "/srv/etcd.db")


@pytest.mark.parametrize(
    ("data", "code"),
    [({"missing_mounts": ("/var/lib",)}, "mount-missing"), ({"other_files": ("/var/lib/etcd/x",)}, "data-dir-taken")],
)
def test_only_new_data_needs_a_mounted_directory_of_its_own(data: dict[str, t.Any], code: str) -> None:
    assert Scene().more(4).change(4, "data", **data).refusal() == {code: ["etcd4"]}
    scene = Scene().wipe(2).change(2, "data", **data)
    assert scene.refusal(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True) == {code: ["etcd2"]}
    assert actions(Scene().down(2).change(2, "data", **data).plan()) == [{"etcd2": "start"}]


@pytest.mark.parametrize(("program", "is_etcd"), [("etcd", True), ("etcd-v3.5.9", True), ("etcdkeeper", False)])
def test_the_remedies_lead_to_the_adoption_of_an_etcd_under_another_unit(program: str, is_etcd: bool) -> None:
    scene = Scene(formed=False).set_desired(2, settings={"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"})
    scene.change(2, listeners=(Listener("0.0.0.0", 2379, 8, program, "etcd-vendor.service"),))
    refusals = scene.change(2, "data", other_files=("/var/lib/etcd/ssl",)).refused().refusals
    names_adoption = {refusal.code: "quorum.etcd.adopt" in refusal.remedy for refusal in refusals}
    assert names_adoption == {"data-dir-taken": is_etcd, "port-taken": is_etcd}


def test_a_container_may_keep_the_port_that_it_publishes() -> None:
    scene = Scene().set_desired(2, unit=CONTAINER_UNIT, settings=CHANGED)
    scene.change(2, listeners=(Listener("0.0.0.0", 2379, 8, "docker-proxy", "docker.service"),))
    assert scene.refusal() == {"port-taken": ["etcd2"]}
    assert actions(scene.change(2, "files", unit=CONTAINER_UNIT).plan()) == [{"etcd2": "restart"}]


def test_a_published_port_in_use_is_changed_with_the_port_variables() -> None:
    scene = Scene(formed=False).set_desired(2, unit=CONTAINER_UNIT).change(2, listeners=(Listener("0.0.0.0", 2379, 8),))
    assert "etcd_client_port" in scene.refused().remedy


def test_a_restore_may_take_the_ports_of_the_running_server_only() -> None:
    settings = {"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379", "ETCD_LISTEN_METRICS_URLS": "http://0.0.0.0:2381"}
    scene = Scene().set_desired(2, settings=settings).run_with({"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}, 2)
    options = {"operation": RESTORE, "source": SNAPSHOT, "allow_data_loss": True}
    assert scene.change(2, listeners=(Listener("0.0.0.0", 2379, 8),)).plan(**options).kind == RESTORE
    assert scene.change(2, listeners=(Listener("0.0.0.0", 2381, 8),)).refusal(**options) == {"port-taken": ["etcd2"]}


def test_a_restore_may_take_the_port_that_the_running_container_publishes() -> None:
    scene = Scene().set_desired(2, unit=CONTAINER_UNIT).change(2, "files", unit=CONTAINER_UNIT)
    scene.change(2, listeners=(Listener("0.0.0.0", 2379, 8, "docker-proxy", "docker.service"),))
    assert scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True).kind == RESTORE


def test_a_restore_does_not_overwrite_the_configuration_of_another_tool() -> None:
    scene = Scene(formed=False).change(2, "files", unmanaged=True)
    assert scene.refusal(operation=RESTORE, source=SNAPSHOT) == {"config-dir-taken": ["etcd2"]}


def test_a_plan_names_the_skipped_checks_if_it_starts_a_server() -> None:
    codes = ("unit-cannot-start", "binary-unusable")
    (warning,) = Scene().set_desired(2, settings=CHANGED).plan(skip_start_checks=codes).warnings
    assert all(code in warning for code in codes)
    assert Scene().plan(skip_start_checks=codes).warnings == ()


def test_skipped_checks_need_consent_if_a_join_or_a_restore_stakes_the_quorum() -> None:
    skipping: dict[str, t.Any] = {"skip_start_checks": ("program-not-allowed",)}
    restoring = {**skipping, "operation": RESTORE, "source": SNAPSHOT, "allow_data_loss": True}
    for scene, options in ((Scene(1, version="3.5.18").more(2), skipping), (Scene(), restoring)):
        assert scene.refusal(**options).keys() == {"member-cannot-be-spared"}
        assert scene.plan(**options, allow_downtime=True).turns
    assert Scene(3, version="3.5.18").more(4).plan(**skipping).turns
    assert Scene(1).more(2).plan(**skipping).turns
    assert Scene().down(1, 2, 3).plan(**restoring).turns
