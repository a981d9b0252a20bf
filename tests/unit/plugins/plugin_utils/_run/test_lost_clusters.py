# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a bootstrap is refused exactly if the controller's records say that the cluster has data."""

from __future__ import annotations

import dataclasses
import json
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.unconfigured_data import UnconfiguredData
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_events import StepDone
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import update_record
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.plan_options import plan_options
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DESTROY
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import Decision
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.locate import record_destruction
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.read import Run, read_cluster, read_input
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning

LAYOUTS: dict[str, dict[str, str]] = {
    "default": {},
    "without TLS": {"tls": "false"},
    "custom CA directory": {"tls_dir": "{root}/custom"},
    "custom backup directory": {"tls": "false", "backup_fetch_dir": "{root}/custom"},
}


@dataclasses.dataclass(frozen=True)
class Project:
    """An inventory with three hosts in the network ``10.0.NETWORK.0/24``, and the variables of its cluster."""

    root: Path
    fields: t.Mapping[str, t.Any]
    inventory: str = "prod/hosts.yml"
    network: int = 0
    prefix: str = "etcd"
    other_hosts: tuple[str, ...] = ()
    is_tls_dir_chosen: bool = False

    def with_fields(self, **fields: t.Any) -> Project:
        return dataclasses.replace(self, fields={**self.fields, **fields})

    def make_run(self, observed: t.Mapping[str, ObservedHost] | None = None, *, excluded: int = 0) -> Run:
        inventory = self.root / self.inventory
        inventory.parent.mkdir(exist_ok=True)
        inventory.touch()
        shared = {
            "tls": "true",
            "tls_dir": f"{inventory.parent}/.etcd/pki/etcd",
            "backup_fetch_dir": f"{inventory.parent}/.etcd/backups/etcd",
            **{
                name: each.format(root=self.root) if isinstance(each, str) else each
                for name, each in self.fields.items()
            },
        }
        hostvars = planning.HostVars({host: {} for host in self.other_hosts})
        hosts = [f"{self.prefix}{number}" for number in (1, 2, 3)]
        for number, server in enumerate((observed or planning.observe(planning.world())).values(), start=1):
            address = f"10.0.{self.network}.{number}"
            system = dataclasses.replace(server.system, addresses=(address,))
            spec = planning.described(number, name=hosts[number - 1], address=address, **shared)
            result = {"server": encode(dataclasses.replace(server, system=system)), "spec": spec}
            hostvars[hosts[number - 1]] = {"__etcd_observed": result, "inventory_file": str(inventory)}
        selected = hosts[excluded:]
        variables = planning.variables(hostvars, active=selected, everyone=selected, batch=selected)
        run = planning.run_of(hosts, {**variables, "groups": {}, "playbook_dir": "/"})
        return run._replace(open_directory=lambda _host, path: Directory(path, is_chosen=self.is_tls_dir_chosen))

    def plan(self, observed: t.Mapping[str, ObservedHost] | None = None, *, check_mode: bool = False) -> Decision:
        return plan_cluster("etcd", self.make_run(observed)._replace(check_mode=check_mode))

    def create(self, cluster_id: str = "c1") -> None:
        """Plan a bootstrap, and record its success as the turn does."""
        directory = self.plan().parts[f"{self.prefix}1"]["record_dir"]
        update_record(directory, StepDone("etcd", cluster_id=cluster_id, is_first_start=True))

    def destroy(
        self, observed: t.Mapping[str, ObservedHost] | None = None, *, named: str = "etcd", excluded: int = 0
    ) -> None:
        run = self.with_fields(destroy=[named]).make_run(observed, excluded=excluded)
        record_destruction("etcd", run.hosts, run.variables, is_tls_dir_chosen=False)

    def is_refused(self, observed: t.Mapping[str, ObservedHost] | None = None, *, check_mode: bool = False) -> bool:
        try:
            self.plan(observed, check_mode=check_mode)
        except PlanRefused as error:
            if [refusal.code for refusal in error.refusals] != ["cluster-lost"]:
                raise
            return True
        return False

    def read_files(self) -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in self.root.rglob("*") if path.is_file()}


@pytest.fixture(params=LAYOUTS)
def project(request: pytest.FixtureRequest, tmp_path: Path) -> Project:
    return Project(tmp_path, LAYOUTS[request.param])


def observe_failed_bootstrap() -> dict[str, ObservedHost]:
    """Return hosts of which only the first has started, with other addresses than the inventory has now."""
    observed = planning.observe(planning.world())
    first = observed["etcd1"]
    data = dataclasses.replace(first.data, state="initialised", member_id="a", cluster_id="f1", last_index=3)
    files = dataclasses.replace(first.files, environment={}, bootstrap={"ETCD_INITIAL_CLUSTER_STATE": "new"})
    return {**observed, "etcd1": dataclasses.replace(first, data=data, files=files)}


@pytest.mark.parametrize("machines", [{}, {"network": 1}, {"network": 1, "prefix": "new"}], ids=str)
def test_a_lost_cluster_is_not_replaced_on_any_machines(project: Project, machines: dict[str, t.Any]) -> None:
    project.create()
    before = project.read_files()
    replaced = dataclasses.replace(project, **machines)
    assert replaced.is_refused(check_mode=True)
    assert replaced.is_refused()
    assert project.read_files() == before


@pytest.mark.parametrize("network", [0, 1])
def test_the_consent_names_the_cluster_and_applies_to_one_run(project: Project, network: int) -> None:
    project.create()
    project = dataclasses.replace(project, network=network)
    assert project.with_fields(start_empty=["other"]).is_refused()
    assert "EMPTY" in project.with_fields(start_empty=["etcd"]).plan().text
    assert project.is_refused()


def test_each_attempt_to_start_empty_asks_the_recorded_members(project: Project) -> None:
    """The first attempt may have been refused because these members answer."""
    project.create()
    successor = dataclasses.replace(project, network=1, prefix="new").with_fields(start_empty=["etcd"])
    for _attempt in range(2):
        asked = successor.plan().parts["new1"]["lost_members"]
        assert asked["ids"] == ["c1"]
        assert {f"10.0.0.{number}:2380" for number in (1, 2, 3)} <= set(asked["addresses"])
        assert "10.0.1.1:2380" not in asked["addresses"]


@pytest.mark.parametrize(
    ("layout", "has_neighbour", "expected"),
    [
        ("default", False, True),
        ("default", True, True),
        ("custom CA directory", False, True),
        ("custom CA directory", True, False),
        ("without TLS", False, False),
    ],
)
def test_only_a_ca_that_no_other_cluster_uses_shows_a_member(
    tmp_path: Path, layout: str, has_neighbour: bool, expected: bool
) -> None:
    project = Project(tmp_path, LAYOUTS[layout])
    project.create()
    if has_neighbour:
        dataclasses.replace(project, inventory="prod/other.yml", network=2, prefix="other").create("c2")
    successor = dataclasses.replace(project, network=1, prefix="new").with_fields(start_empty=["etcd"])
    part = successor.plan().parts["new1"]
    peer_cas = part["lost_members"].get("peer_cas")
    assert peer_cas == (Path(part["spec"]["tls_dir"], "peer-ca.crt").read_text() if expected else "")


@pytest.mark.parametrize("network", [0, 1])
def test_a_destroyed_cluster_can_be_created_again_and_is_then_protected(project: Project, network: int) -> None:
    project.create()
    project.destroy()
    successor = dataclasses.replace(project, network=network)
    successor.create()  # with etcd_bootstrap_token, even the ID is the same
    assert successor.is_refused()


def test_only_a_complete_destruction_of_this_cluster_counts(project: Project) -> None:
    project.create()
    project.destroy(named="other")
    project.destroy(excluded=1)
    dataclasses.replace(project, inventory="prod/staging.yml", network=1).destroy()
    assert project.is_refused()


def test_a_destroyed_clusters_id_identifies_its_moved_data_but_no_kept_disk(project: Project) -> None:
    project.create()
    project.destroy()
    observed = planning.observe(planning.world())
    data = dataclasses.replace(observed["etcd1"].data, state="initialised", member_id="a", cluster_id="c1")
    internal = dataclasses.replace(observed["etcd1"].internal, unconfigured_data=UnconfiguredData())
    kept = {**observed, "etcd1": dataclasses.replace(observed["etcd1"], data=data, internal=internal)}
    for run, expected in ((project.make_run()._replace(operation=DESTROY), ("c1",)), (project.make_run(kept), ())):
        cluster = read_input(read_cluster("etcd", run, 0), run).cluster
        assert plan_options(cluster, ()).recorded_ids == expected


def test_the_destruction_of_a_drill_leaves_its_original_recorded(project: Project) -> None:
    project.create("c1")
    drill = dataclasses.replace(project, inventory="prod/drill.yml", network=1)
    restored = {
        name: dataclasses.replace(host, data=dataclasses.replace(host.data, former_ids=("c1",)))
        for name, host in planning.observe(planning.world(formed=True)).items()
    }
    drill.destroy(restored)
    assert project.is_refused()


def test_a_failed_first_bootstrap_can_be_repeated(project: Project) -> None:
    project.plan()
    assert not project.is_refused(observe_failed_bootstrap())
    assert not project.is_refused(observe_failed_bootstrap())
    assert not project.is_refused()


def test_the_remains_of_a_bootstrap_do_not_hide_a_lost_cluster(project: Project) -> None:
    project.create()
    assert project.is_refused(observe_failed_bootstrap())
    assert not project.with_fields(start_empty=["etcd"]).is_refused(observe_failed_bootstrap())


@pytest.mark.parametrize("inventory", ["staging/hosts.yml", "prod/staging.yml"])
def test_another_inventory_can_create_a_cluster_of_the_same_name(project: Project, inventory: str) -> None:
    project.create()
    staging = dataclasses.replace(project, inventory=inventory, network=1)
    staging.create("c2")
    assert staging.is_refused()
    staging.destroy()
    assert not staging.is_refused()
    assert project.is_refused()


def test_another_group_can_create_a_cluster_of_the_same_name(project: Project) -> None:
    project.create()
    assert not dataclasses.replace(project, network=1, prefix="other", other_hosts=tuple(planning.HOSTS)).is_refused()


def test_a_running_cluster_gets_its_record_once_and_not_in_check_mode(tmp_path: Path) -> None:
    project, running = Project(tmp_path, LAYOUTS["without TLS"]), planning.observe(planning.world(formed=True))
    project.plan(running, check_mode=True)
    assert not project.is_refused(check_mode=True)
    project.plan(running)
    (record,) = tmp_path.rglob("cluster.json")
    written = record.stat().st_ino
    project.plan(running)
    assert record.stat().st_ino == written
    assert project.is_refused()


@pytest.mark.parametrize("place", ["prod/.etcd/pki/etcd", "prod/.etcd/backups/etcd", "custom"])
def test_a_record_of_release_1_6_counts_until_the_cluster_is_destroyed(tmp_path: Path, place: str) -> None:
    record = {"ids": ["c1"], "addresses": ["10.0.0.1:2380"], "members": ["etcd1"], "cluster": "etcd"}
    (tmp_path / place).mkdir(parents=True)
    (tmp_path / place / "cluster.json").write_text(json.dumps({**record, "inventories": ["hosts.yml"]}))
    project = Project(tmp_path, LAYOUTS["custom CA directory" if place == "custom" else "default"])
    assert project.is_refused()
    project.destroy()
    assert not project.is_refused()
    assert json.loads((tmp_path / place / "cluster.json").read_text())["ids"] == ["c1"], "a restore needs the ID"


@pytest.mark.parametrize(
    ("directory", "network", "expected"), [("etcd", 1, True), ("etcd-2", 0, True), ("etcd-2", 1, False)]
)
def test_the_choice_of_a_ca_directory_in_a_clone_is_no_consent(
    tmp_path: Path, directory: str, network: int, expected: bool
) -> None:
    Project(tmp_path, {}).create()
    shutil.copytree(tmp_path / "prod", tmp_path / "clone", ignore=shutil.ignore_patterns("etcdctl.env"))
    fields = {"tls_dir": f"{tmp_path}/clone/.etcd/pki/{directory}"}
    clone = Project(tmp_path, fields, "clone/hosts.yml", network, is_tls_dir_chosen=True)
    assert [clone.is_refused(check_mode=True), clone.is_refused(), clone.is_refused()] == [expected] * 3


@pytest.mark.parametrize(
    "fields",
    [{"deployment": "procfile", "procfile_dir": "/srv/etcd"}, {"discovery_hosts": planning.HOSTS}],
    ids=["Procfile", "discovery service"],
)
def test_disposable_clusters_need_no_consent(tmp_path: Path, fields: dict[str, t.Any]) -> None:
    project = Project(tmp_path, LAYOUTS["without TLS"])
    project.create()
    assert not project.with_fields(**fields).is_refused()


@pytest.mark.parametrize("layout", ["custom CA directory", "custom backup directory"])
def test_a_custom_directory_is_private_and_keeps_the_record_without_the_project(tmp_path: Path, layout: str) -> None:
    project = Project(tmp_path, LAYOUTS[layout])
    project.create()
    assert (tmp_path / "custom").stat().st_mode & 0o777 == 0o700
    shutil.rmtree(tmp_path / "prod")
    assert dataclasses.replace(project, inventory="checkout/hosts.yml").is_refused()


def test_the_record_is_next_to_the_inventory_if_the_custom_directory_is_read_only(tmp_path: Path) -> None:
    project = Project(tmp_path, LAYOUTS["custom CA directory"])
    (tmp_path / "custom").mkdir()
    with mock.patch("os.access", side_effect=lambda path, _mode: path != str(tmp_path / "custom")):
        project.create()
    assert (tmp_path / "prod/.etcd/cluster-records/etcd/cluster.json").exists()
    assert project.is_refused()


def test_a_damaged_record_stops_a_bootstrap_but_no_running_cluster(tmp_path: Path) -> None:
    project = Project(tmp_path, LAYOUTS["without TLS"])
    project.create()
    (record,) = tmp_path.rglob("cluster.json")
    record.write_text("<<<<<<<")
    assert not project.is_refused(planning.observe(planning.world(formed=True)))
    with pytest.raises(InvalidInput, match=r"cluster\.json"):
        project.plan()
