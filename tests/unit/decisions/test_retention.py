# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs that lack the user's variables keep the installed backup schedule, in whole runs on simulated hosts."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._run import read
from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import SimulatedHosts
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import BACKUP_AGE_SECONDS, stop_servers, switch_off

pytestmark = pytest.mark.long

SCHEDULE: dict[str, t.Any] = {"etcd_backup_every": "1h", "etcd_backup_keep": "90d"}


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("retention").resolve())


@pytest.fixture
def _unread_schedule(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Put the schedule's variables next to a playbook that imports the collection's playbook."""
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").write_text(json.dumps(SCHEDULE))
    (tmp_path / "site.yml").touch()
    monkeypatch.setattr(read, "command_line_option", lambda _name: (str(tmp_path / "site.yml"),))


def with_forgotten_schedule(project: Project) -> None:
    """Create three members with a schedule that is not in the inventory."""
    project.variables["etcd_tls"] = False
    project.prepare(**SCHEDULE)


def read_schedules(project: Project) -> list[dict[str, str]]:
    return [dict(project.hosts.machines[host].schedule_files) for host in project.inventory]


def take_backup(project: Project, **extra: t.Any) -> dict[str, t.Any]:
    """Run the playbook ``backup``, and return the options of the module ``snapshot``."""
    with mock.patch.object(SimulatedHosts, "_snapshot", autospec=True, side_effect=SimulatedHosts._snapshot) as module:
        project.prepare("backup", **extra)
    options: dict[str, t.Any] = module.call_args.args[2]
    return options


@pytest.mark.parametrize("bare_hosts", [(), ("etcd2", "etcd3")])
def test_a_backup_uses_the_installed_retention(open_project: OpenProject, bare_hosts: tuple[str, ...]) -> None:
    project = open_project(with_forgotten_schedule)
    for host in bare_hosts:
        project.hosts.machines[host].schedule_files = {}
    options = take_backup(project, etcd_backup_keep="1d")
    assert (options["keep"], options["internal"]["schedule_every_seconds"]) == ("90d", 3600)


def with_default_schedule_and_unlimited_retention(project: Project) -> None:
    project.variables["etcd_tls"] = False
    project.prepare(etcd_backup_keep="")


@pytest.mark.parametrize(("variable", "keep"), [("", None), ("90d", "90d")])
def test_a_backup_expires_nothing_that_the_variable_keeps(
    open_project: OpenProject, variable: str, keep: str | None
) -> None:
    project = open_project(with_default_schedule_and_unlimited_retention)
    assert all(read_schedules(project))
    assert take_backup(project, etcd_backup_keep=variable).get("keep") == keep


def test_a_backup_without_a_schedule_uses_the_variable(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_schedule)
    project.prepare(etcd_backup_every="off")
    assert take_backup(project, etcd_backup_keep="1d")["keep"] == "1d"


def test_a_backup_expires_nothing_if_the_installed_retention_is_unknown(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_schedule)
    project.hosts.machines["etcd1"].schedule_files["config"] = "{"
    assert "keep" not in take_backup(project)


@pytest.mark.usefixtures("_unread_schedule")
@pytest.mark.parametrize("stopped", [("etcd3",), ("etcd1", "etcd2", "etcd3")])
def test_site_is_refused_after_it_has_started_the_members(open_project: OpenProject, stopped: tuple[str, ...]) -> None:
    project = open_project(with_forgotten_schedule)
    before = read_schedules(project)
    stop_servers(project, *stopped)
    project.run()
    assert all(project.hosts.world.healthy(project.hosts.world.host(host)) for host in project.inventory)
    assert "FAILED [variables-unread]" in "\n".join(project.record)
    assert read_schedules(project) == before


@pytest.mark.usefixtures("_unread_schedule")
def test_a_restore_finishes_and_keeps_the_schedules(open_project: OpenProject) -> None:
    project = open_project(with_forgotten_schedule)
    before = read_schedules(project)
    project.hosts.add_backup("etcd2", BACKUP_AGE_SECONDS)
    project.prepare("restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert read_schedules(project) == before


@pytest.mark.usefixtures("_unread_schedule")
def test_a_failover_finishes_with_a_schedule(open_project: OpenProject) -> None:
    project = open_project(lambda _project: None)
    project.inventory = {"etcd1": {"etcd_datacenter": "fra"}, "etcd2": {"etcd_datacenter": "ams"}}
    project.prepare(**SCHEDULE)
    switch_off(project, "etcd1")
    project.prepare("failover", etcd_failover_to="ams")
    assert all(read_schedules(project))
