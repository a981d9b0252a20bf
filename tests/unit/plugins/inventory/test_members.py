# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleParserError
from ansible.inventory import group
from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import inventory_loader
from ansible.template import Templar
from ansible.utils.display import Display

from ansible_collections.quorum.etcd.plugins.module_utils._client import keys as _keys
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT, trust_as_template

TEMPLATE = "{{ 7 * 7 }}"
MEMBER = {
    "name": TEMPLATE,
    "id": "a1",
    "role": "leader",
    "peer_urls": ["http://{{7*7}}:2380"],
    "client_urls": [f"http://{TEMPLATE}:2379"],
}


def render(inventory: InventoryData, text: str) -> t.Any:
    """Render a template with the variables of the only host in the inventory."""
    (host,) = inventory.hosts.values()
    variables = {**OMIT, **host.get_vars(), "groups": inventory.get_groups_dict()}
    return Templar(DataLoader(), variables).template(trust_as_template(text))


@pytest.mark.parametrize("cached", [False, True])
def test_values_from_a_cluster_are_not_templated(tmp_path: Path, cached: bool) -> None:
    path = tmp_path / "etcd_members.yml"
    cache = f"cache: true\ncache_plugin: jsonfile\ncache_connection: {tmp_path}/cache\n" if cached else ""
    path.write_text(f"plugin: quorum.etcd.members\n{cache}")
    for _run in range(2):
        plugin, inventory = inventory_loader.get("quorum.etcd.members"), InventoryData()
        with mock.patch.object(plugin, "_fetch_members", return_value=[MEMBER]):
            plugin.parse(inventory, DataLoader(), str(path))
        if cached:
            plugin.update_cache_if_changed()
        assert render(inventory, "{{ inventory_hostname }}") == TEMPLATE
        assert render(inventory, "{{ inventory_hostname_short }}") == TEMPLATE
        assert render(inventory, "{{ ansible_host }}") == "{{7*7}}"
        assert render(inventory, "{{ etcd_member_client_urls | join }}") == f"http://{TEMPLATE}:2379"
        assert render(inventory, "{{ groups.etcd | first }}") == TEMPLATE


def test_members_that_share_a_name_are_hosts_of_their_own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    listed = [
        Member(f"a{number}", name, (f"http://192.0.2.{number}:2380",), (f"http://192.0.2.{number}:2379",))
        for number, name in enumerate(("default", "default", "infra3"), 1)
    ]
    client = mock.Mock(members=lambda: listed, status=lambda: mock.Mock(leader_id="a2"))
    monkeypatch.setattr(_keys, "connect", lambda *_arguments, **_options: client)
    path = tmp_path / "etcd_members.yml"
    path.write_text("plugin: quorum.etcd.members\ngroup: etcd-prod\n")
    plugin, inventory = inventory_loader.get("quorum.etcd.members"), InventoryData()
    # as with the setting force_valid_group_names = always
    monkeypatch.setattr(group, "to_safe_group_name", lambda name, **_options: name.replace("-", "_"))
    plugin.parse(inventory, DataLoader(), str(path))
    assert inventory.get_groups_dict()["etcd_prod"] == ["a1", "a2", "infra3"]
    assert inventory.get_groups_dict()["etcd_leader"] == ["a2"]
    assert [host.get_vars()["ansible_host"] for host in inventory.hosts.values()] == [
        "192.0.2.1",
        "192.0.2.2",
        "192.0.2.3",
    ]


@pytest.mark.parametrize("file", ["inventories/pki/ca.crt", "pki/ca.crt"])
def test_paths_are_relative_to_the_inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, file: str) -> None:
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).write_text("no certificate")
    path = tmp_path / "inventories" / "etcd_members.yml"
    path.parent.mkdir(exist_ok=True)
    path.write_text("plugin: quorum.etcd.members\nendpoints: ['https://127.0.0.1:1']\nca_path: pki/ca.crt\n")
    monkeypatch.chdir(tmp_path)
    plugin = inventory_loader.get("quorum.etcd.members")
    with pytest.raises(AnsibleParserError, match=f"in {re.escape(str(path.parent / 'pki/ca.crt'))} ") as refused:
        plugin.parse(InventoryData(), DataLoader(), str(path))
    assert refused.value.__cause__ is None, "Ansible prints causes, too"


def test_only_unknown_options_cause_a_warning(tmp_path: Path) -> None:
    path = tmp_path / "etcd_members.yml"
    path.write_text("plugin: quorum.etcd.members\ncache: false\nlogin_user: root\nkeyed_groups: []\n")
    plugin = inventory_loader.get("quorum.etcd.members")
    with mock.patch.object(plugin, "_fetch_members", return_value=[]), mock.patch.object(Display(), "warning") as warn:
        plugin.parse(InventoryData(), DataLoader(), str(path))
    assert ["keyed_groups" in call.args[0] for call in warn.call_args_list] == [True]
