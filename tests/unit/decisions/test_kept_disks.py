# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests whole runs on new machines that have the data disks of a cluster without a quorum."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import MINOR_VERSIONS
from ansible_collections.quorum.etcd.tests.unit.decisions.project import (
    OpenProject,
    Project,
    cache_projects,
    read_record,
)
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import default_cluster

pytestmark = pytest.mark.long

CONSENT: dict[str, t.Any] = {"etcd_old_machines_gone": ["etcd"]}


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("kept-disks").resolve())


@pytest.fixture
def project(open_project: OpenProject) -> Project:
    """Return a project whose inventory has three new machines with the cluster's disks."""
    project = open_project(default_cluster)
    for number in (1, 2, 3):
        project.hosts.move_disk(f"etcd{number}", f"etcd{number + 3}")
    project.inventory = {"etcd4": {}, "etcd5": {}, "etcd6": {}}
    return project


def list_addresses(*numbers: int) -> set[str]:
    return {address for number in numbers for address in (f"etcd{number}:2380", f"10.0.0.{number}:2380")}


def list_configured_hosts(project: Project) -> list[str]:
    return [host.name for host in project.hosts.world.hosts if host.environment is not None]


def test_nothing_changes_without_the_consent(project: Project) -> None:
    record = read_record(project)
    project.run()
    assert "[old-machines-may-run]" in "".join(project.record)
    assert (read_record(project), list_configured_hosts(project)) == (record, [])


def test_each_host_first_asks_the_recorded_addresses(project: Project) -> None:
    with mock.patch.object(project.hosts, "run_module", wraps=project.hosts.run_module) as run_module:
        project.prepare(**CONSENT)
    for host in project.inventory:
        calls = [
            (module, options)
            for name, module, options in (call.args for call in run_module.call_args_list)
            if name == host
        ]
        modules = [module.rpartition(".")[2] for module, _options in calls]
        _module, options = calls[modules.index("restore")]
        assert modules.index("restore") < modules.index("certificate_files")
        assert (options["state"], set(options["succession"]["record"]["members"])) == ("gone", list_addresses(1, 2, 3))
        assert options["peer_cas"]
    assert list_configured_hosts(project) == list(project.inventory)
    assert set(read_record(project)["addresses"]) == list_addresses(4, 5, 6)


@pytest.mark.parametrize("host", ["etcd4", "etcd6"])
def test_one_host_that_finds_an_original_stops_all_and_the_record_keeps_the_original(
    project: Project, host: str
) -> None:
    project.hosts.machines[host].failing_modules = ("restore",)
    project.run(**CONSENT)
    assert not list_configured_hosts(project)
    assert set(read_record(project)["addresses"]) >= list_addresses(1, 2, 3)


def test_disks_start_with_their_minor_version_if_the_inventory_has_no_version(project: Project) -> None:
    del project.variables["etcd_version"]
    project.prepare(**CONSENT)
    releases = {project.hosts.world.host(host).release for host in project.inventory}
    assert releases == {f"/opt/etcd/{MINOR_VERSIONS['3.6'].recommended}"}


def test_a_survivor_at_its_previous_port_is_no_old_machine(open_project: OpenProject) -> None:
    project = open_project(default_cluster)
    for number in (2, 3):
        project.hosts.move_disk(f"etcd{number}", f"etcd{number + 3}")
    project.inventory = {"etcd1": {}, "etcd5": {}, "etcd6": {}}
    with mock.patch.object(project.hosts, "run_module", wraps=project.hosts.run_module) as run_module:
        project.run(etcd_peer_port=2390, **CONSENT)
    calls = (call.args for call in run_module.call_args_list)
    succession = next(options["succession"] for _host, module, options in calls if module.endswith("restore"))
    assert "10.0.0.1:2380" in succession["taken"]
