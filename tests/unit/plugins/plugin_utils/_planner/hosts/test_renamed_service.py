# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a renamed ``etcd_service`` is refused, and is not reported as an outage."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import OtherInstance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.other_instances import list_other_instances
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP, DESTROY, RESTORE
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.rows import why_unobservable
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.observed_state import (
    classify_members,
    read_latest_roster,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import hostvars
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.renamed_service import (
    PREVIOUS,
    with_previous_unit,
    without_service,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.restore_sources import SNAPSHOT
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

REFUSED = {"service-renamed": ["etcd1"]}
IDLE = dataclasses.replace(PREVIOUS, is_enabled=False, is_running=False)
OTHER_DIRECTORIES: dict[str, t.Any] = {"config_dir": "/etc/previous", "data_dir": "/var/lib/previous"}


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize(
    "instance",
    [
        PREVIOUS,
        dataclasses.replace(IDLE, config_dir="/etc/previous"),
        dataclasses.replace(IDLE, data_dir="/var/lib/previous"),
    ],
    ids=["running", "same data", "same configuration"],
)
def test_a_member_under_another_unit_is_not_started_again(size: int, instance: OtherInstance) -> None:
    scene = without_service(size, is_running=instance.is_running).change(1, "internal", other_instances=(instance,))
    assert scene.refusal() == REFUSED
    assert instance.service in scene.refused().remedy


@pytest.mark.parametrize(
    "options",
    [{"operation": RESTORE, "source": SNAPSHOT, "allow_data_loss": True}, {"operation": DESTROY, "destroy": ("etcd",)}],
    ids=["restore", "destroy"],
)
def test_its_data_is_not_moved_aside(options: dict[str, t.Any]) -> None:
    assert with_previous_unit().refusal(**options) == REFUSED


def test_a_backup_only_needs_one_member_under_its_own_service() -> None:
    assert with_previous_unit().plan(operation=BACKUP).turns
    assert without_service(1).refusal(operation=BACKUP) == REFUSED


def test_a_member_with_default_directories_is_not_taken_for_a_lost_cluster() -> None:
    instance = dataclasses.replace(PREVIOUS, **OTHER_DIRECTORIES)
    scene = Scene(1, formed=False).change(1, "internal", other_instances=(instance,))
    assert scene.refusal(lost_cluster="a record has its ID") == REFUSED


@pytest.mark.parametrize(
    "instance",
    [
        dataclasses.replace(PREVIOUS, **OTHER_DIRECTORIES, peer_urls=("http://10.0.0.1:2390",)),
        dataclasses.replace(IDLE, **OTHER_DIRECTORIES),
        OtherInstance("unreadable", "/etc/unreadable", is_running=True),
    ],
    ids=["other port", "disabled", "unreadable"],
)
def test_a_new_cluster_can_share_its_host_with_another_instance(instance: OtherInstance) -> None:
    assert Scene(1, formed=False).change(1, "internal", other_instances=(instance,)).plan().kind == "bootstrap"


def test_a_deleted_unit_is_written_again() -> None:
    assert actions(without_service(is_running=False).plan()) == [{"etcd1": "start"}]


def test_the_leftover_unit_of_a_failed_rename_does_not_block_a_start() -> None:
    leftover = dataclasses.replace(PREVIOUS, is_running=False)
    scene = Scene().down(1).change(1, "files", unit=desired_member(spec(1)).unit)
    assert actions(scene.change(1, "internal", other_instances=(leftover,)).plan()) == [{"etcd1": "start"}]


@pytest.mark.parametrize(("is_running", "serves"), [(True, None), (False, False)])
def test_only_stopped_servers_are_reported_as_an_outage(is_running: bool, serves: bool | None) -> None:
    scene = Scene().down(1, 2, 3).change_all("data", held=is_running)
    assert classify_members(read_latest_roster("etcd", hostvars(scene.observed), ())).serves is serves
    assert bool(why_unobservable(scene.observed["etcd1"])) == is_running


def test_a_host_lists_the_other_servers_of_the_collection(tmp_path: Path) -> None:
    units, config_dir = tmp_path / "etc/systemd/system", tmp_path / "config"
    units.mkdir(parents=True)
    config_dir.mkdir()
    for service in ("previous", "own"):
        member = desired_member(spec(1, service=service, config_dir=str(config_dir)))
        (units / f"{service}.service").write_text(member.unit)
    (units / "alias.service").symlink_to("own.service")
    (units / "vendor.service").write_text(f"[Service]\nEnvironmentFile={config_dir}/etcd.env\n")
    (config_dir / "etcd.env").write_text(
        'ETCD_NAME="etcd1"\nETCD_DATA_DIR="/var/lib/etcd"\nETCD_INITIAL_ADVERTISE_PEER_URLS="http://10.0.0.1:2380"\n'
    )

    def run(*_arguments: t.Any, **_options: t.Any) -> tuple[int, str, str]:
        return 0, "MainPID=7\nUnitFileState=enabled\n", ""

    found = list(list_other_instances("own", run, root=str(tmp_path)))
    assert found == [dataclasses.replace(PREVIOUS, config_dir=str(config_dir))]
