# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The tutorial writes the files of ``examples/production``, and the other examples are safe to copy."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.etcd.plugins.filter.endpoints import endpoints
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.compat import load_inventory
from ansible_collections.quorum.etcd.tests.system.tutorial import page

EXAMPLES = Path(__file__).resolve().parents[3] / "examples"
INVENTORIES = sorted(EXAMPLES.glob("*/inventory.yml"))
each_inventory = pytest.mark.parametrize("inventory", INVENTORIES, ids=lambda path: path.parent.name)


def read_without_header(path: Path) -> str:
    return re.sub(r"\A(?:(?:#.*|---|)\n)*", "", path.read_text())


def test_the_tutorial_writes_the_files_of_the_production_example() -> None:
    files = [path for path in (EXAMPLES / "production").iterdir() if path.is_file()]
    assert page.read_example_files() == {path.name: read_without_header(path) for path in files}


@pytest.mark.parametrize("name", ["inventory/2-groups.yml", "inventory/3-cluster.yml"])
def test_the_guide_to_cloud_machines_shows_the_files_of_its_example(name: str) -> None:
    guide = (EXAMPLES.parent / "docs/guides/cloud.md").read_text()
    assert f"# {name}\n{read_without_header(EXAMPLES / 'cloud' / name)}```" in guide


def test_the_cloud_example_builds_the_group_from_tags() -> None:
    hosts, _variables = load_inventory(str(EXAMPLES / "cloud/inventory"), DataLoader(), "etcd")
    assert list(hosts) == ["ip-192-0-2-11", "ip-192-0-2-12", "ip-192-0-2-13"]


@pytest.mark.parametrize(
    ("variables", "is_leaving"),
    [
        ({"cloud_tags": {"Role": "etcd", "Leaving": True}}, True),
        ({"cloud_tags": {"Role": "etcd", "Leaving": "true"}}, True),
        ({"cloud_tags": {"Role": "etcd", "Leaving": "True"}}, True),
        ({"cloud_tags": {"Role": "etcd", "Leaving": False}}, False),
        ({"cloud_tags": {"Role": "etcd", "Leaving": "false"}}, False),
        ({"cloud_tags": None}, False),
        ({}, False),
    ],
    ids=str,
)
def test_the_cloud_example_reads_tags_of_any_type(
    tmp_path: Path, variables: dict[str, object], *, is_leaving: bool
) -> None:
    """The last machine only gets its group if the first machine has caused no error."""
    hosts = {"first": variables, "last": {"cloud_tags": {"Role": "etcd", "Leaving": "true"}}}
    (tmp_path / "1-machines.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts}}))
    shutil.copy(EXAMPLES / "cloud/inventory/2-groups.yml", tmp_path)
    leaving, _variables = load_inventory(str(tmp_path), DataLoader(), "etcd_leaving")
    assert list(leaving) == (["first", "last"] if is_leaving else ["last"])


def test_the_tutorial_uses_one_etcd_version() -> None:
    versions = re.findall(r"(?:etcd_version: |/opt/etcd/)([\d.]+)", page.PAGE.read_text())
    assert len(set(versions)) == 1


@each_inventory
def test_the_inventory_determines_the_endpoints_and_has_tls_beyond_loopback(inventory: Path) -> None:
    for group in yaml.safe_load(inventory.read_text())["etcd"].get("children", ["etcd"]):
        urls = endpoints(*load_inventory(str(inventory), DataLoader(), group))
        assert len(urls) == 3
        assert all(url.startswith(("https://", "http://127.0.0.1:")) for url in urls)


@each_inventory
def test_the_example_has_a_playbook_that_manages_its_cluster(inventory: Path) -> None:
    first_play = yaml.safe_load(inventory.with_name("site.yml").read_text())[0]
    assert first_play["ansible.builtin.import_playbook"] == "quorum.etcd.site"


@each_inventory
def test_only_the_local_example_has_a_fixed_bootstrap_token(inventory: Path) -> None:
    assert ("etcd_bootstrap_token" in inventory.read_text()) == (inventory.parent.name == "local")


@pytest.mark.parametrize(
    "scenario", sorted(EXAMPLES.parent.glob("molecule/*/molecule.yml")), ids=lambda path: path.parent.name
)
def test_a_scenario_runs_the_playbook_of_its_example(scenario: Path) -> None:
    example = scenario.with_name("inventory.yml").resolve().parent
    playbook = yaml.safe_load(scenario.read_text())["ansible"]["playbooks"]["converge"]
    assert playbook == f"${{MOLECULE_PROJECT_DIRECTORY}}/examples/{example.name}/site.yml"


def test_the_local_scenario_uses_no_port_of_the_demo() -> None:
    demo_hosts = yaml.safe_load((EXAMPLES / "local" / "inventory.yml").read_text())["etcd"]["hosts"]
    demo_ports = {port for variables in demo_hosts.values() for port in variables.values()}
    for host, variables in demo_hosts.items():
        overrides = yaml.safe_load((EXAMPLES.parent / "molecule/local/host_vars" / f"{host}.yml").read_text())
        assert overrides.keys() == variables.keys()
        assert demo_ports.isdisjoint(overrides.values())
