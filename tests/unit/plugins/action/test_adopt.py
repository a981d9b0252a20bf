# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What becomes of the inventories that people have."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible import context
from ansible.inventory.manager import InventoryManager
from ansible.parsing import vault
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.playbook.task import Task
from ansible.template import Templar
from ansible.utils.context_objects import CLIArgs
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.quorum.etcd.plugins.action.adopt import ActionModule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import OBSERVED
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.inventories import plain
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import Tool, cluster
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT

VAULT_SECRETS: list[t.Any] = [("default", VaultSecret(b"the vault password"))]
ADDRESSES = ["192.0.2.11", "192.0.2.12", "192.0.2.13"]
HOSTS = {f"etcd{number}": {"ansible_host": address} for number, address in enumerate(ADDRESSES, start=1)}
WRITTEN = {"etcd": {"hosts": HOSTS}}
INI = "[servers]\n" + "".join(f"{host} ansible_host={own['ansible_host']}\n" for host, own in HOSTS.items())


@pytest.fixture(autouse=True)
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    return tmp_path


def adopt(
    monkeypatch: pytest.MonkeyPatch, source: str, *, check: bool = False, diff: bool = False, **options: t.Any
) -> dict[str, t.Any]:
    """Run the action with an inventory, of whose hosts those with the addresses run a cluster."""
    monkeypatch.setattr(context, "CLIARGS", CLIArgs(options))
    loader = DataLoader()
    loader.set_vault_secrets(VAULT_SECRETS)
    inventory = InventoryManager(loader, sources=[source])
    manager = VariableManager(loader, inventory)
    hostvars = HostVars(inventory, manager, loader)
    names = [host.name for host in inventory.get_hosts()]
    servers = cluster(Tool(plain), *names, names=[*HOSTS], addresses=ADDRESSES)
    for server in servers:
        result = {"server": encode(server.observed), "services": [*server.services, "etcd-events.service"]}
        manager.set_nonpersistent_facts(server.host, {OBSERVED: result})
    variables = {
        **manager.get_vars(host=inventory.get_host(names[0])),
        "hostvars": hostvars,
        "ansible_play_hosts_all": names,
        "groups": inventory.get_groups_dict(),
        "ansible_inventory_sources": [source],
        **OMIT,
    }
    task = Task()
    task.args = {"path": options["path"]} if "path" in options else {}
    task.check_mode, task.diff = check, diff
    plugin = ActionModule(task, mock.Mock(), mock.Mock(), loader, Templar(loader, variables), mock.Mock())
    return plugin.run(task_vars=variables)


@pytest.mark.long
@pytest.mark.parametrize(
    ("source", "content", "path"),
    [
        (",".join(ADDRESSES), "", "inventory.yml"),
        ("prod/hosts.ini", INI, "prod/inventory.yml"),
        ("prod/hosts.yml", yaml.safe_dump({"all": {"hosts": HOSTS}}), "prod/inventory.yml"),
        ("prod", INI, "prod/inventory.yml"),
    ],
)
def test_the_file_is_written_beside_the_inventory(
    source: str, content: str, path: str, directory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if content:
        (directory / "prod").mkdir()
        (directory / "prod/hosts" if source == "prod" else directory / source).write_text(content)
    for check in (True, False):
        result = adopt(monkeypatch, source, check=check)
        assert result["changed"], result
        assert "-e etcd_service=etcd-events -e etcd_inventory_file=FILE" in result["msg"]
        assert result["path"] == str(directory / path)
        assert (directory / path).exists() is not check
    assert yaml.safe_load((directory / path).read_text()) == WRITTEN
    for again in (source, path):
        assert not adopt(monkeypatch, again)["changed"]


@pytest.mark.parametrize(
    ("of_all", "of_servers", "of_file"),
    [
        ("ansible_user: plain", "ansible_user: VAULTED", ""),
        ("ansible_user: plain", "", "ansible_user: VAULTED"),
        ("ansible_user: '{{ login }}'", "login: VAULTED", ""),
    ],
)
def test_an_encrypted_connection_variable_is_not_copied(
    of_all: str, of_servers: str, of_file: str, directory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    vaulted = f"!vault {json.dumps(VaultLib(VAULT_SECRETS).encrypt('hidden').decode())}"
    files = {
        "hosts.yml": f"servers:\n  hosts: {HOSTS}\n  vars: {{{of_servers}}}\nall:\n  vars: {{{of_all}}}\n",
        "group_vars/servers.yml": of_file,
    }
    (directory / "prod/group_vars").mkdir(parents=True)
    for name, text in files.items():
        (directory / "prod" / name).write_text(text.replace("VAULTED", vaulted))
    if hasattr(vault, "VaultSecretsContext"):  # since ansible-core 2.19, values are decrypted without the loader
        monkeypatch.setattr(vault.VaultSecretsContext, "_current", vault.VaultSecretsContext(VAULT_SECRETS))
    inventory = adopt(monkeypatch, str(directory / "prod/hosts.yml"))["inventory"]
    assert "hidden" not in inventory
    assert "Not copied: ansible_user." in inventory


@pytest.mark.parametrize(
    ("user", "file", "content", "is_copied"),
    [
        ("{{ gate }}", "group_vars/all/vault.yml", "gate: hidden", False),
        ("{{ gates.first }}", "group_vars/servers", "gates: {first: hidden}", False),
        ("{{ hostvars.etcd1.gate }}", "host_vars/etcd1.yml", "gate: hidden", False),
        ("overridden", "group_vars/servers.yml", "ansible_user: hidden", False),
        ("{{ lookup('file', inventory_dir + '/user') }}", "user", "hidden", False),
        ("hidden", "hosts.yml", "", False),
        ("ann", "group_vars/databases.yml", "ansible_user: hidden", True),
        ("{{ 'ann' }}", "group_vars/all/vault.yml", "gate: hidden", True),
    ],
)
def test_a_value_from_a_fully_encrypted_file_is_not_copied(
    user: str, file: str, content: str, is_copied: bool, directory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source, encrypted = directory / "hosts.yml", directory / file
    source.write_text(yaml.safe_dump({"servers": {"hosts": HOSTS, "vars": {"ansible_user": user}}}))
    encrypted.parent.mkdir(parents=True, exist_ok=True)
    encrypted.write_bytes(VaultLib(VAULT_SECRETS).encrypt(content or source.read_text()))

    inventory = adopt(monkeypatch, str(source))["inventory"]

    assert "hidden" not in inventory
    assert ("ansible_user: ann" in inventory) == is_copied
    assert f"ansible_host: {ADDRESSES[0]}" in inventory


def test_another_file_is_never_overwritten(
    directory: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Such as the inventory that people give, if it has this name."""
    inventory = directory / "inventory.yml"
    inventory.write_text(yaml.safe_dump({"all": {"hosts": HOSTS}}))
    before = inventory.read_text()
    result = adopt(monkeypatch, "inventory.yml", diff=True)
    assert result["failed"]
    assert [refusal["code"] for refusal in result["refusals"]] == ["inventory-differs"]
    assert "+etcd:" in capsys.readouterr().out
    assert inventory.read_text() == before
    assert adopt(monkeypatch, "inventory.yml", path="adopted.yml")["changed"]
    assert yaml.safe_load((directory / "adopted.yml").read_text()) == WRITTEN


def test_added_comments_do_not_count_as_a_change(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (directory / "inventory.yml").write_text(f"# Our cluster\n{yaml.safe_dump(WRITTEN)}")
    assert not adopt(monkeypatch, "inventory.yml")["changed"]


def test_commands_with_a_path_can_be_copied(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (directory / "our clusters").mkdir()
    result = adopt(monkeypatch, ",".join(ADDRESSES), path="our clusters/inventory.yml")
    assert "ansible-playbook -i 'our clusters/inventory.yml' quorum.etcd.site" in result["msg"]
    (directory / "our clusters" / "inventory.yml").write_text("other: {}")
    result = adopt(monkeypatch, ",".join(ADDRESSES), path="our clusters/inventory.yml")
    assert """-e '{etcd_inventory_file: "our clusters/adopted.yml"}'.""" in result["msg"]


def test_a_missing_directory_for_the_inventory_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    result = adopt(monkeypatch, ",".join(ADDRESSES), path="missing/inventory.yml")
    assert [refusal["code"] for refusal in result["refusals"]] == ["inventory-not-writable"]


def test_hosts_are_reached_as_before(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Without passwords, and with the options of the command line."""
    (directory / "hosts").write_text(
        f"{INI}[all:vars]\nansible_port=2222\nansible_become_password=secret\nansible_ssh_private_key=secret\n"
    )
    text = adopt(monkeypatch, "hosts", become=True, remote_user="admin")["inventory"]
    assert yaml.safe_load(text)["etcd"]["vars"] == {
        "ansible_become": True,
        "ansible_user": "admin",
        "ansible_port": 2222,
    }
    assert "ansible_become_password, ansible_ssh_private_key" in text
    assert "secret" not in text


def test_variables_of_the_former_tool_do_not_count(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (directory / "hosts").write_text(INI)
    (directory / "group_vars").mkdir()
    (directory / "group_vars/all.yml").write_text("etcd_data_dir: /data\netcd_version: 3.5.26\nother: 1\n")
    assert adopt(monkeypatch, "hosts")["changed"]
    hosts = yaml.safe_load((directory / "inventory.yml").read_text())["etcd"]["hosts"]
    assert hosts == {host: {**own, "etcd_data_dir": "/var/lib/etcd"} for host, own in HOSTS.items()}
