# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests a pipeline that replaces machines, has a fresh clone for each run, and discards its changes of the clone."""

from __future__ import annotations

import re
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.tests.unit.decisions.project import (
    OpenProject,
    Project,
    cache_projects,
    read_record,
)
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import address_of
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import (
    RESTIC,
    default_cluster,
    single_member,
    switch_off,
)

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("clones").resolve())


class Repository:
    """What git has of a project's CA directory."""

    def __init__(self, project: Project, place: Path) -> None:
        self.pki = project.directory / ".etcd/pki"
        self._committed = shutil.copytree(self.pki, place, ignore=shutil.ignore_patterns("etcdctl.env", "operator.*"))

    def clone(self) -> None:
        shutil.rmtree(self.pki.parent)
        shutil.copytree(self._committed, self.pki)

    def has_only_committed_cas(self) -> bool:
        def read_cas(pki: Path) -> dict[Path, bytes]:
            return {path.relative_to(pki): path.read_bytes() for path in pki.glob("*/*ca.crt")}

        return read_cas(self.pki) == read_cas(self._committed)


def list_recorded_hosts(project: Project) -> list[int]:
    """Return the numbers of the hosts in the record, which must have the name and both addresses of each host."""
    record = read_record(project)
    numbers = [int(name.removeprefix("etcd")) for name in record["members"]]
    assert set(record["addresses"]) == {f"{host}:2380" for n in numbers for host in (f"etcd{n}", address_of(n))}
    return numbers


def list_endpoint_hosts(project: Project) -> list[int]:
    text = (project.directory / ".etcd/pki/etcd/etcdctl.env").read_text()
    return sorted(map(int, re.findall(r"https://10\.0\.0\.(\d+):2379", text)))


def test_each_replacement_of_a_machine_leaves_a_current_record(open_project: OpenProject, tmp_path: Path) -> None:
    project = open_project(default_cluster)
    repository = Repository(project, tmp_path / "git")
    for old, expected in ((1, [2, 3, 4]), (2, [3, 4, 5]), (3, [4, 5, 6])):
        switch_off(project, f"etcd{old}")
        project.inventory = {f"etcd{number}": {} for number in expected}
        repository.clone()
        project.prepare(etcd_remove_members=[f"etcd{old}"])
        assert repository.has_only_committed_cas()
        assert list_recorded_hosts(project) == list_endpoint_hosts(project) == expected


def test_a_removed_host_that_stays_in_the_inventory_is_not_recorded_again(open_project: OpenProject) -> None:
    project = open_project(default_cluster)
    for _run in range(2):
        project.prepare(etcd_remove_members=["etcd3"])
        assert list_recorded_hosts(project) == list_endpoint_hosts(project) == [1, 2]


def test_a_removed_host_that_stays_in_the_inventory_gets_no_new_certificates(open_project: OpenProject) -> None:
    project = open_project(default_cluster)
    project.prepare(etcd_remove_members=["etcd3"])
    with mock.patch.object(project.hosts, "run_module", wraps=project.hosts.run_module) as run_module:
        project.prepare(etcd_remove_members=["etcd3"])
    assert {call.args[1].rpartition(".")[2] for call in run_module.call_args_list} == {"server_info"}


@pytest.mark.parametrize(
    ("module", "expected"), [("member", ["etcd1", "etcd2", "etcd3"]), ("server", ["etcd1", "etcd2"])]
)
def test_the_record_has_the_members_that_a_failed_removal_leaves(
    open_project: OpenProject, module: str, expected: list[str]
) -> None:
    project = open_project(default_cluster)
    project.hosts.machines["etcd3"].failing_modules = (module,)
    project.run(etcd_remove_members=["etcd3"])
    assert read_record(project)["members"] == expected


def test_the_record_forgets_the_previous_name_and_address_of_a_member(open_project: OpenProject) -> None:
    project = open_project(default_cluster)
    project.inventory["etcd3"] = {"etcd_name": "kv3", "etcd_peer_port": 2390}
    project.prepare()
    record = read_record(project)
    assert record["members"] == ["etcd1", "etcd2", "kv3"]
    assert [address for address in record["addresses"] if address.startswith(address_of(3))] == ["10.0.0.3:2390"]


@pytest.mark.parametrize("is_clone", [False, True])
def test_a_limit_shortens_neither_file(open_project: OpenProject, tmp_path: Path, is_clone: bool) -> None:
    project = open_project(default_cluster)
    if is_clone:
        Repository(project, tmp_path / "git").clone()
    project.run(limit="etcd2")
    assert list_recorded_hosts(project) == list_endpoint_hosts(project) == [1, 2, 3]


def test_a_running_member_without_a_host_stays_an_endpoint_and_a_voter(open_project: OpenProject) -> None:
    project = open_project(default_cluster)
    del project.inventory["etcd3"]
    project.run()
    assert list_endpoint_hosts(project) == [1, 2, 3]
    assert "2 members tolerate" not in "\n".join(project.record)


def test_a_limited_run_records_a_new_member(open_project: OpenProject) -> None:
    project = open_project(default_cluster)
    project.inventory["etcd4"] = {}
    project.run(limit="etcd1,etcd4")
    assert list_recorded_hosts(project) == list_endpoint_hosts(project) == [1, 2, 3, 4]


@pytest.mark.parametrize(
    ("playbook", "options"),
    [("site", {}), ("site", {"etcd_start_empty": ["etcd"]}), ("restore", {"etcd_restore": "restic"})],
    ids=str,
)
def test_new_machines_in_a_clone_get_no_certificates_without_an_answer(
    open_project: OpenProject, tmp_path: Path, playbook: str, options: dict[str, t.Any]
) -> None:
    """The clone may be a copy of production's project for staging."""
    project = open_project(single_member)
    repository = Repository(project, tmp_path / "git")
    switch_off(project, "etcd1")
    project.inventory = {"etcd2": {}}
    project.variables["etcd_backup_restic"] = RESTIC
    repository.clone()
    with (
        mock.patch.object(project.hosts, "run_module", wraps=project.hosts.run_module) as run_module,
        pytest.raises(AssertionError, match="etcd_tls_dir"),
    ):
        project.prepare(playbook, **options)
    assert {call.args[1].rpartition(".")[2] for call in run_module.call_args_list} == {"server_info"}
    assert repository.has_only_committed_cas()


@pytest.mark.parametrize("is_moved", [False, True])
def test_a_cluster_that_is_rebuilt_every_night_keeps_the_cas_in_its_own_directory(
    tmp_path: Path, is_moved: bool
) -> None:
    project = Project(tmp_path / "staging")
    project.variables["etcd_start_empty"] = ["etcd"]
    if is_moved:
        single_member(project)
        (project.directory / ".etcd/pki/etcd").rename(project.directory / ".etcd/pki/staging")
    project.variables["etcd_tls_dir"] = str(project.directory / ".etcd/pki/staging")
    single_member(project)
    repository = Repository(project, tmp_path / "git")
    for previous, host in (("etcd1", "etcd2"), ("etcd2", "etcd3")):
        switch_off(project, previous)
        project.inventory = {host: {}}
        for _run in ("creates the cluster", "finds a cluster whose ID the record lacks"):
            repository.clone()
            project.prepare()
            assert repository.has_only_committed_cas()
            assert read_record(project, "staging/.etcd/cluster-records/etcd")["members"] == [host]


def test_a_clone_restores_the_recorded_cluster_on_new_machines(open_project: OpenProject, tmp_path: Path) -> None:
    project = open_project(single_member)
    repository, (cluster_id,) = Repository(project, tmp_path / "git"), read_record(project)["ids"]
    switch_off(project, "etcd1")
    project.inventory = {"etcd2": {}}
    project.variables["etcd_backup_restic"] = RESTIC
    repository.clone()
    with mock.patch.object(project.hosts, "run_module", wraps=project.hosts.run_module) as run_module:
        project.prepare("restore", etcd_restore="restic", etcd_restore_as="replacement")
    assert repository.has_only_committed_cas()
    (search,) = (call.args[2] for call in run_module.call_args_list if call.args[2].get("state") == "provided")
    assert search["identity"]["ids"] == [cluster_id]
