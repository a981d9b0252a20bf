# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A new cluster saves the module runs for its tests and its schedule, unless that would change their order."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import DISCOVERY, RESTIC, blank_hosts

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("combined").resolve())


def list_hosts_that_ran(module: str, project: Project) -> list[str]:
    calls = (line.strip().partition(": ") for line in project.record)
    return [host for hosts, _colon, call in calls if call.split()[:1] == [module] for host in hosts.split(", ")]


@pytest.mark.parametrize(
    ("variables", "own_modules"),
    [
        ({"etcd_backup_every": "1h"}, []),
        ({"etcd_release_sources": ["https://mirror.example.com", "controller:///srv/etcd"]}, ["peer_ports"]),
        ({"etcd_auth": True, "etcd_auth_password": "root-secret"}, ["backup_schedule"]),
        ({"etcd_backup_every": "1h", "etcd_backup_restic": RESTIC}, ["backup_schedule"]),
    ],
)
def test_a_task_keeps_its_module_run_only_if_it_must(
    open_project: OpenProject, variables: dict[str, t.Any], own_modules: list[str]
) -> None:
    project = open_project(blank_hosts)
    project.inventory = {"etcd1": {}}
    project.variables.update(variables)
    project.run()
    assert [name for name in ("peer_ports", "backup_schedule") if list_hosts_that_ran(name, project)] == own_modules
    assert project.hosts.machines["etcd1"].schedule_files


def test_the_task_for_schedules_reports_what_the_start_could_not_do(open_project: OpenProject) -> None:
    project = open_project(blank_hosts)
    project.hosts.machines["etcd2"].failing_modules = ("backup_schedule",)
    project.run()
    assert list_hosts_that_ran("backup_schedule", project) == ["etcd2"]
    summary = " ".join(" ".join(project.record).replace("|", " ").split())
    assert "not done: update the backup schedule on etcd2" in summary
    assert "healthy: etcd1, etcd2, etcd3" in summary


def test_a_failure_after_the_start_does_not_deny_the_schedule(
    open_project: OpenProject, monkeypatch: pytest.MonkeyPatch
) -> None:
    project = open_project(blank_hosts)
    project.variables.update(DISCOVERY)
    create_token = project.hosts._discovery_token
    failure = {"failed": True, "msg": "The request timed out.", "remedy": ""}
    monkeypatch.setattr(
        project.hosts,
        "_discovery_token",
        lambda host, options: failure if options.get("state") == "absent" else create_token(host, options),
    )
    project.run()
    assert any("The request timed out." in line for line in project.record)
    assert not any("not done" in line for line in project.record)
