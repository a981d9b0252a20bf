# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a run finds variables that Ansible does not read, and when it refuses to continue without them."""

from __future__ import annotations

import dataclasses
import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import unread_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.compat import load_trusted_file, raw_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.unread_variables import find_unread_entries
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.plugins.plugin_utils._run import read
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._backups.described_snapshot import write_snapshot

HOSTS = ["etcd1", "etcd2"]
GROUPS = {"all": [*HOSTS, "web1"], "etcd": HOSTS, "etcd_others": ["web1"], "production": ["etcd1"], "web": ["web1"]}


def unread(place: Path, *, inventory: str = "inventory/hosts", plays: str = "x") -> list[str]:
    """Return the variable files, relative to ``place``, that Ansible ignores for a playbook in ``plays``."""
    (place / "inventory").mkdir(exist_ok=True)
    (place / "inventory" / "hosts").touch()
    command_line = {"args": (str(place / "site.yml"),), "inventory": [str(place / inventory), "web1,"]}
    variables = {
        "playbook_dir": str(place / plays),
        "groups": GROUPS,
        "ansible_inventory_sources": command_line["inventory"],
    }
    found = find_unread_entries(HOSTS, variables, command_line["args"], DataLoader())
    return [str(Path(entry.path).relative_to(place)) for entry in found if entry.is_relevant]


def write(place: Path, name: str, text: str = "etcd_version: 3.6.16") -> None:
    path = place / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.mark.parametrize(
    ("name", "text", "entry"),
    [
        ("group_vars/etcd.yml", "etcd_version: 3.6.16", "group_vars/etcd.yml"),
        ("group_vars/etcd.json", '{"ansible_user": "admin"}', "group_vars/etcd.json"),
        ("group_vars/etcd", "etcd_version: 3.6.16", "group_vars/etcd"),
        ("group_vars/etcd/versions/all.yaml", "etcd_version: 3.6.16", "group_vars/etcd"),
        ("group_vars/production.yml", "etcd_version: 3.6.16", "group_vars/production.yml"),
        ("group_vars/all.yml", '{"dnsmasq_manage_resolv_conf": true}', "group_vars/all.yml"),
        ("group_vars/all.yml", "$ANSIBLE_VAULT;1.1;AES256\n3031", "group_vars/all.yml"),
        ("host_vars/etcd2.yml", "etcd_address: 192.0.2.1", "host_vars/etcd2.yml"),
        ("group_vars/all.yml", "ntp_servers: []", ""),
        ("group_vars/web.yml", "etcd_endpoints: []", ""),
        ("group_vars/etcd_others.yml", "etcd_version: 3.6.16", ""),
        ("group_vars/etcd.txt", "etcd_version: 3.6.16", ""),
    ],
)
def test_variables_next_to_an_importing_playbook_are_reported(tmp_path: Path, name: str, text: str, entry: str) -> None:
    write(tmp_path, name, text)
    assert unread(tmp_path) == ([entry] if entry else [])


def test_variables_next_to_the_play_or_inventory_are_read(tmp_path: Path) -> None:
    write(tmp_path, "group_vars/etcd.yml")
    assert unread(tmp_path, plays=".") == []
    assert unread(tmp_path, inventory=".") == []
    assert unread(tmp_path / "inventory") == []
    (tmp_path / "hosts").touch()
    assert unread(tmp_path, inventory="hosts") == []


def test_files_that_the_inventory_links_to_are_read(tmp_path: Path) -> None:
    write(tmp_path, "group_vars/etcd.yml")
    (tmp_path / "inventory").mkdir()
    (tmp_path / "inventory" / "group_vars").symlink_to("../group_vars")
    assert unread(tmp_path) == []


@pytest.mark.parametrize(("mode", "is_trusted"), [(0o755, True), (0o777, False)])
def test_a_playbook_of_a_collection_has_the_working_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mode: int, is_trusted: bool
) -> None:
    write(tmp_path, "group_vars/etcd.yml")
    tmp_path.chmod(mode)
    monkeypatch.chdir(tmp_path)
    known = {"playbook_dir": "/collections/quorum/etcd/playbooks", "groups": GROUPS}
    (entry,) = find_unread_entries(HOSTS, known, ("quorum.etcd.site",), DataLoader())
    assert (entry.path, entry.is_trusted) == (str(tmp_path / "group_vars" / "etcd.yml"), is_trusted)


def test_no_playbook_means_no_unread_variables() -> None:
    assert list(find_unread_entries(HOSTS, {"playbook_dir": "/x", "groups": GROUPS}, None, DataLoader())) == []


# --- the plan ---

ETCD, ALL = "group_vars/etcd.yml", "group_vars/all.yml"
ENCRYPTED = VaultLib([("other", VaultSecret(b"unknown"))]).encrypt("etcd_auth_password: hidden").decode()


@dataclasses.dataclass
class Project:
    """A project whose playbook imports ``site``, with variables from each kind of source."""

    files: dict[str, str]
    inventory: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    play: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    extra: dict[str, t.Any] = dataclasses.field(default_factory=dict)

    def plan(self, place: Path, observed: t.Mapping[str, ObservedHost], **run_fields: t.Any) -> dict[str, t.Any]:
        for name, text in {**self.files, "site.yml": ""}.items():
            write(place, name, text)
        loader = DataLoader()
        inventory = InventoryManager(loader, parse=False)
        for group in ("etcd", "production"):
            inventory.add_group(group)
        inventory.groups["production"].add_child_group(inventory.groups["etcd"])
        for host in planning.HOSTS:
            inventory.add_host(host, "etcd")
        for name, value in self.inventory.items():
            inventory.groups["etcd"].set_variable(name, value)
        inventory.reconcile_inventory()
        hostvars = HostVars(inventory, VariableManager(loader=loader, inventory=inventory), loader)
        defaults = load_trusted_file(loader, str(planning.CHECKOUT / "roles/etcd/defaults/main.yml"))

        def variables_of(host: str) -> TaskVariables:
            raw = {**defaults, **raw_variables(hostvars, host), **self.play, **self.extra, "hostvars": hostvars}
            return TaskVariables(Templar(loader), raw)

        spec = {"restore": write_snapshot(place, "http")} if run_fields.get("operation") == RESTORE else {}
        run = planning.run_in_check_mode(observed, spec, groups=inventory.get_groups_dict())
        started = mock.patch.object(read, "command_line_option", return_value=(str(place / "site.yml"),))
        extra = mock.patch.object(unread_variables, "is_extra_variable", lambda _loader, name: name in self.extra)
        with started, extra:
            return plan_run(run._replace(variables_of=variables_of, loader=loader, **run_fields), None, ["read_users"])


def list_refusals(result: t.Mapping[str, t.Any]) -> list[dict[str, str]]:
    part = result["hosts"].get("etcd1", {})
    assert "refusals" in part or not part.get("failed"), part
    return list(part.get("refusals", ()))


@pytest.mark.parametrize("is_new", [True, False])
@pytest.mark.parametrize(
    ("project", "file", "name"),
    [
        (Project({ETCD: "etcd_cluster_name: orders"}), ETCD, "etcd_cluster_name"),
        (Project({ETCD: "etcd_version: 3.7.3"}, inventory={"etcd_version": "3.6.16"}), ETCD, "etcd_version"),
        (Project({ETCD: "etcd_version: '{{ pinned }}'", ALL: "pinned: 3.7.3"}), ETCD, "etcd_version"),
        (Project({"host_vars/etcd2.yml": "etcd_client_port: 1"}), "host_vars/etcd2.yml", "etcd_client_port"),
        (Project({ETCD: "etcd_auth_password: '{{ undefined_name }}'"}), ETCD, "etcd_auth_password"),
        (Project({ETCD: f"etcd_auth_password: !vault {json.dumps(ENCRYPTED)}"}), ETCD, "etcd_auth_password"),
        (Project({ETCD: "etcd_auth_password: hidden", ALL: ENCRYPTED}), ETCD, "etcd_auth_password"),
    ],
    ids=["default", "inventory", "template", "host", "undefined", "encrypted value", "encrypted neighbor"],
)
def test_an_unread_variable_that_differs_is_refused(
    tmp_path: Path, project: Project, file: str, name: str, is_new: bool
) -> None:
    result = project.plan(tmp_path, planning.observe(planning.world(formed=not is_new)))
    (refusal,) = list_refusals(result)
    assert (refusal["code"], refusal["subject"]) == ("variables-unread", str(tmp_path / file))
    assert name in refusal["reason"]
    assert "hidden" not in json.dumps(result)


UNDEFINED = {ETCD: "etcd_client_port: '{{ undefined_name }}'"}
HARMLESS = {
    "another variable": Project({ETCD: "etcd_endpoints_of_app: []\nansible_user: admin"}),
    "extra variable": Project({ETCD: "etcd_client_port: 1"}, extra={"etcd_client_port": 2379}),
    "the default": Project({ETCD: "etcd_client_port: '2379'\netcd_users:\netcd_firewall: 'no'"}),
    "the running version": Project({ETCD: "etcd_version: v3.6.16"}),
    "another notation": Project(
        {ETCD: "etcd_tls: false\netcd_tls_names: [a, b]\netcd_settings: {snapshot-count: 5}"},
        inventory={"etcd_tls": "False", "etcd_tls_names": "a,b", "etcd_settings": "{snapshot-count: '5'}"},
    ),
    "a child group": Project({"group_vars/production.yml": "etcd_client_port: 1", ETCD: "etcd_client_port: 2379"}),
    "undefined, and in the inventory": Project(UNDEFINED, inventory={"etcd_client_port": 2379}),
    "undefined, and in the play": Project(UNDEFINED, play={"etcd_client_port": 12379}),
    "encrypted file": Project({ETCD: ENCRYPTED}),
    "invalid file": Project({ETCD: "etcd_version: ["}),
    "empty file": Project({ETCD: ""}),
}


@pytest.mark.parametrize("name", HARMLESS)
def test_other_unread_files_are_only_noted(tmp_path: Path, name: str) -> None:
    result = HARMLESS[name].plan(tmp_path, planning.observe(planning.world()))
    assert not list_refusals(result)
    assert str(tmp_path / ETCD) in result["msg"]


@pytest.mark.parametrize("stopped", [["etcd3"], planning.HOSTS])
def test_stopped_members_start_despite_unread_variables(tmp_path: Path, stopped: list[str]) -> None:
    observed = planning.observe(planning.world(formed=True))
    observed.update({host: dataclasses.replace(observed[host], process=None, local=None) for host in stopped})
    result = Project({ETCD: "etcd_cluster_name: orders"}).plan(tmp_path, observed)
    assert [change["hosts"][0] for change in result["changes"] if change["code"] == "server-start"] == stopped


def test_a_restore_continues_despite_unread_variables(tmp_path: Path) -> None:
    project = Project({ETCD: "etcd_cluster_name: orders"})
    result = project.plan(tmp_path, planning.observe(planning.world()), operation=RESTORE)
    assert not list_refusals(result)
    assert "data-restore" in {change["code"] for change in result["changes"]}
