# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run each function of the compatibility module inside a real run of the installed ansible-core."""

from __future__ import annotations

import ast
import importlib.util
import json
import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import compat

pytestmark = pytest.mark.long

ROOT = Path(__file__).resolve().parents[5]
PROBES = Path(__file__).parents[3] / "fixtures" / "compat"
PLAYBOOK = """
- hosts: etcd
  gather_facts: false
  strategy: linear
  vars: {of_play: play}
  tasks:
    - ansible.builtin.set_fact: {cached: 1, cacheable: true}
    - ansible.builtin.include_tasks: included.yml
      tags: outer
"""
EXPECTED = {
    "mark_unsafe": "{{ 6 * 7 }}",
    "is_vaulted": [True, False],
    "copy_templar": "copied copied",
    "load_trusted_file": "is 42",
    "evaluate_condition": [True, False],
    "flatten_terms": ["a", "b", "c"],
    "raw_variables": "{{ 6 * 7 }}",
    "task_variables": ["play", "two"],
    "list_hosts_without_limit": ["one", "two"],
    "evaluated_variables": "two",
    "inventory_variables": [True, True, False],
    "list_groups_by_precedence": ["all", "etcd"],
    "is_extra_variable": [True, False],
    "is_set_by_task": [True, False],
    "connection_variable_names": [True, False],
    "enclosing_includes": [["outer"]],
    "play_strategy": "linear",
    "ansible_setting": 7,
    "setting_with_origin": [7, "env: ANSIBLE_FORKS"],
    "command_line_option": [True, None],
    "is_output_human_readable": True,
    "read_pipelining": [None, False],
    "is_ignored_in_inventory": [True, True, False],
    "load_inventory": [["one", "two"], "42"],
    "get_vault": "text",
    "is_vault_data": [True, False],
    "RemoteFiles": ["content", False],
    "hide_connection_output": [True, False],
    "forget_missing_interpreter": [False, True],
    "hide_result": True,
    "read_task_outcome": ["one", "probe", "returned"],
}


@pytest.fixture(scope="module")
def answers(tmp_path_factory: pytest.TempPathFactory) -> dict[str, t.Any]:
    """Return what the probing plugins have found, by function."""
    directory = tmp_path_factory.mktemp("compat")
    vaulted = VaultLib([("default", VaultSecret(b"the vault password"))]).encrypt("hidden").decode()
    hosts = "{one: {template: '{{ 6 * 7 }}'}, two: {indirect: '{{ hostvars.two.inventory_hostname }}'}}"
    files = {
        "password": "the vault password",
        "ansible.cfg": "",
        "playbook.yml": PLAYBOOK,
        "trusted.yml": "answer: is {{ 6 * 7 }}",
        "included.yml": "- probe:\n- probe: {hides: true}\n  vars: {ansible_pipelining: false}\n",
        "inventory.yml": f"etcd:\n  hosts: {hosts}\n  vars:\n    vaulted: !vault {json.dumps(vaulted)}\n",
    }
    for name, text in files.items():
        (directory / name).write_text(text)
    environment = {
        **{name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")},
        "ANSIBLE_ACTION_PLUGINS": str(PROBES / "action"),
        "ANSIBLE_CALLBACK_PLUGINS": str(PROBES / "callback"),
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache"),
        "ANSIBLE_FORKS": "7",
        "ANSIBLE_KEEP_REMOTE_FILES": "true",
        "ANSIBLE_REMOTE_TMP": str(directory / "remote"),
    }
    options = ["-i", "inventory.yml", "--limit=one", "--connection=local", "--diff", "-e", "extra=1", "-v"]
    command = [sys.executable, "-m", "ansible", "playbook", *options, "--vault-password-file=password", "playbook.yml"]
    done = subprocess.run(
        command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    output = done.stdout + done.stderr
    assert done.returncode == 0, output
    assert "DEPRECATION" not in output
    found = {name: json.loads((directory / f"{name}.json").read_text()) for name in ("action", "callback")}
    hides_result = "returned" in output and "concealed" not in output
    return {**found["action"], "read_task_outcome": found["callback"], "hide_result": hides_result}


@pytest.mark.parametrize("name", EXPECTED)
def test_each_function_returns_the_same_on_all_ansible_versions(answers: dict[str, t.Any], name: str) -> None:
    assert answers[name] == EXPECTED[name]


def test_each_function_is_tested() -> None:
    body = ast.parse(Path(compat.__file__).read_text()).body
    defined = {node.name for node in body if isinstance(node, (ast.FunctionDef, ast.ClassDef))}
    assert defined - {"TaskOutcome"} == set(EXPECTED)


def test_an_ansible_core_that_is_too_old_is_named_at_import(monkeypatch: pytest.MonkeyPatch) -> None:
    """Debian 12 and the default execution environment of AWX have such a version."""
    monkeypatch.setattr("ansible.release.__version__", "2.15.13")
    spec = importlib.util.spec_from_file_location("old", compat.__file__)
    assert spec is not None
    assert spec.loader is not None
    with pytest.raises(AnsibleError, match=r"2\.16 .*2\.15\.13"):
        spec.loader.exec_module(importlib.util.module_from_spec(spec))
