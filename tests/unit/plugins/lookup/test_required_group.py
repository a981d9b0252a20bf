# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import lookup_loader


def required_group(groups: dict[str, list[str]], name: str, sources: list[str] | None = None) -> str:
    module = lookup_loader.get("quorum.etcd.required_group")
    (found,) = module.run([name], {"groups": groups, "ansible_inventory_sources": sources})
    return str(found)


@pytest.mark.parametrize(
    ("inventory", "groups", "reason"),
    [
        (None, {"all": []}, r"-i, .*ansible\.cfg"),
        (["/nowhere/prod.yml"], {"all": []}, "/nowhere/prod.yml .*exist"),
        ([__file__, "/nowhere/prod.yml"], {"all": ["web1"]}, "/nowhere/prod.yml .*exist"),
        ([__file__], {"all": []}, f"{__file__} .*hosts"),
        (["web1,"], {"all": ["web1"]}, "group etcd"),
        (["web1,"], {"all": ["web1"], "etcd": []}, "group etcd"),
    ],
)
def test_the_reason_for_missing_hosts_is_reported(
    inventory: list[str] | None,
    groups: dict[str, list[str]],
    reason: str,
) -> None:
    with pytest.raises(AnsibleError, match=reason):
        required_group(groups, "etcd", inventory)


def test_the_printed_condition_builds_the_missing_group(tmp_path: Path) -> None:
    with pytest.raises(AnsibleError, match="-e etcd_inventory_group=GROUP") as caught:
        required_group({"all": ["kv1"], "tag_Role_kv": ["kv1"]}, "etcd", ["kv1,"])
    (setting,) = re.findall(r"groups: \{.*?\}", str(caught.value))
    (tmp_path / "hosts").write_text("web1\n[tag_Role_kv]\nkv1\n")
    (tmp_path / "roles.yml").write_text(
        f"plugin: ansible.builtin.constructed\n{setting.replace('GROUP', 'tag_Role_kv')}\n"
    )
    assert InventoryManager(DataLoader(), [str(tmp_path)]).get_groups_dict()["etcd"] == ["kv1"]


@pytest.mark.parametrize("option", ["syntax", "listhosts", "listtasks", "listtags"])
def test_nothing_is_required_where_nothing_runs(monkeypatch: pytest.MonkeyPatch, option: str) -> None:
    monkeypatch.setattr(context, "CLIARGS", {option: True})
    assert required_group({"all": []}, "etcd") == "etcd"


def test_groups_may_be_a_list() -> None:
    groups = {"all": ["a", "b"], "etcd": ["a"], "web": ["b"]}
    module = lookup_loader.get("quorum.etcd.required_group")
    assert module.run([["etcd", "web"]], {"groups": groups}) == ["etcd", "web"]
