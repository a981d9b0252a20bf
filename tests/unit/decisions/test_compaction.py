# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster keeps its compaction when it loses machines, in whole runs on simulated hosts."""

from __future__ import annotations

import dataclasses
import json
import shutil
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import RETENTION, read_compaction
from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import (
    BACKUP_AGE_SECONDS,
    RESTIC,
    erase_data,
    stop_servers,
    switch_off,
)

pytestmark = pytest.mark.long

EIGHT_HOURS = {RETENTION: "8h"}


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("compaction").resolve())


def with_forgotten_setting(project: Project) -> None:
    """Create three members with a retention that is not in the inventory."""
    project.variables["etcd_tls"] = False
    project.prepare(etcd_settings=EIGHT_HOURS)


def list_settings(project: Project, *hosts: str) -> list[dict[str, str] | None]:
    return [read_compaction(project.hosts.world.host(host).environment or {}) for host in hosts or project.inventory]


def read_record(project: Project) -> dict[str, t.Any]:
    record: dict[str, t.Any] = json.loads((project.directory / ".etcd/cluster-records/etcd/cluster.json").read_text())
    return record


def change_record(project: Project, **values: t.Any) -> None:
    record = json.dumps({**read_record(project), **values})
    (project.directory / ".etcd/cluster-records/etcd/cluster.json").write_text(record)


def replace_machines(project: Project, *, keeps_records: bool = False) -> None:
    for host in project.inventory:
        project.hosts.replace_machine(host)
    if not keeps_records:
        shutil.rmtree(project.directory / ".etcd/cluster-records")


def test_the_record_follows_the_run_that_changes_the_setting(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_setting)
    assert read_record(project)["compaction"] == EIGHT_HOURS
    project.prepare(etcd_settings={RETENTION: None})
    assert read_record(project)["compaction"] == {}


def test_the_record_of_an_earlier_release_gets_the_setting(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_setting)
    earlier = {name: value for name, value in read_record(project).items() if name != "compaction"}
    (project.directory / ".etcd/cluster-records/etcd/cluster.json").write_text(json.dumps(earlier))
    project.prepare()
    assert read_record(project) == {**earlier, "compaction": EIGHT_HOURS}


@pytest.mark.parametrize("limit", ["etcd1,etcd4", "etcd2,etcd3,etcd4"], ids=["leader", "majority"])
def test_a_member_that_joins_with_a_limit_follows_the_members(open_project: OpenProject, limit: str) -> None:
    project = open_project(with_forgotten_setting)
    change_record(project, compaction=None)
    project.inventory["etcd4"] = {}
    project.run(limit=limit)
    assert list_settings(project, "etcd4") == [EIGHT_HOURS]


def test_a_reimaged_host_follows_the_members(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_setting)
    stop_servers(project, "etcd3")
    host = project.hosts.world.host("etcd3")
    host.environment = host.unit = host.release = None
    project.prepare()
    assert list_settings(project) == [EIGHT_HOURS] * 3


def test_a_restore_follows_the_description_of_a_copy(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_setting)
    project.prepare("backup")
    replace_machines(project)
    project.prepare("restore", etcd_restore="latest")
    assert list_settings(project) == [EIGHT_HOURS] * 3
    assert read_record(project)["compaction"] == EIGHT_HOURS


def test_a_restore_of_a_point_in_time_follows_the_description_on_the_host(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_setting)
    project.hosts.add_backup("etcd2", BACKUP_AGE_SECONDS, has_wal_archive=True)
    backup = project.hosts.machines["etcd2"].backup
    replace_machines(project)
    project.hosts.machines["etcd2"].backup = backup
    project.prepare("restore", etcd_restore="latest")
    assert list_settings(project) == [EIGHT_HOURS] * 3


@pytest.mark.parametrize(
    ("described", "keeps_records", "expected"),
    [({}, True, {}), (EIGHT_HOURS, False, EIGHT_HOURS), (None, True, EIGHT_HOURS), (None, False, {RETENTION: "1h"})],
)
def test_all_members_follow_the_description_in_the_repository(
    open_project: OpenProject, described: dict[str, str] | None, keeps_records: bool, expected: dict[str, str]
) -> None:
    project = open_project(with_forgotten_setting)
    snapshot = project.hosts.describe_snapshot("etcd1")
    project.hosts.snapshot_in_repository = dataclasses.replace(snapshot, compaction=described)
    replace_machines(project, keeps_records=keeps_records)
    project.prepare("restore", etcd_restore="restic", etcd_backup_every="1h", etcd_backup_restic=RESTIC)
    assert list_settings(project) == [expected] * 3


def test_new_machines_follow_the_survivor(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_setting)
    change_record(project, compaction=None)
    erase_data(project, "etcd1", "etcd2")
    project.hosts.replace_machine("etcd1")
    project.hosts.replace_machine("etcd2")
    project.prepare("restore", etcd_restore="survivors")
    assert list_settings(project) == [EIGHT_HOURS] * 3


def test_a_failover_follows_the_standby(open_project: OpenProject) -> None:
    project = open_project(lambda _project: None)
    project.inventory = {"etcd1": {"etcd_datacenter": "fra"}, "etcd2": {"etcd_datacenter": "ams"}}
    project.prepare(etcd_settings=EIGHT_HOURS)
    switch_off(project, "etcd1")
    project.prepare("failover", etcd_failover_to="ams")
    assert list_settings(project, "etcd2") == [EIGHT_HOURS]
