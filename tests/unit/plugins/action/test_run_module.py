# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs modules through the shared action plugin in a real play, because only Ansible reads ``meta/runtime.yml``."""

from __future__ import annotations

import base64
import json
import os
import re
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

pytestmark = pytest.mark.long

ROOT = Path(__file__).resolve().parents[4]
# A host that returns its options, and a key that the filter must drop.
INTERPRETER = f"""#!{sys.executable}
import json, re, sys

options = re.findall(r"from-[a-z-]+[0-9]", sys.stdin.read())
print(json.dumps({{"msg": " ".join(sorted(set(options))), "undocumented": True}}))
"""
PLAYBOOK = """
- hosts: localhost
  gather_facts: false
  collections: [quorum.etcd]
  module_defaults:
    group/quorum.etcd.etcd: {user: from-group-1}
    quorum.etcd.kv_info: {key: from-defaults-1}
    quorum.etcd.kv: {key: from-defaults-2}
  vars: {chosen: quorum.etcd.kv_info}
  tasks:
    - {quorum.etcd.kv_info: {}, register: full_name}
    - {kv_info: {}, register: short_name}
    - {action: "{{ chosen }}", register: templated_name}
    - {quorum.etcd.kv: {}, register: other_module}
    - ansible.builtin.debug:
        msg: "RESULTS {{ [full_name, short_name, templated_name, other_module] | to_json | b64encode }}"
"""


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> list[dict[str, t.Any]]:
    directory = tmp_path_factory.mktemp("routing")
    interpreter = directory / "python"
    interpreter.write_text(INTERPRETER)
    interpreter.chmod(0o755)
    (directory / "playbook.yml").write_text(PLAYBOOK)
    (directory / "hosts").write_text(f"localhost ansible_connection=local ansible_python_interpreter={interpreter}")
    environment = {
        **{name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")},
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache"),
        "ANSIBLE_PIPELINING": "true",
    }
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts", "playbook.yml"]
    done = subprocess.run(
        command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    (encoded,) = re.findall(r"RESULTS ([\w+/=]+)", done.stdout)
    return list(json.loads(base64.b64decode(encoded)))


def test_the_result_is_filtered_however_the_task_names_the_module(results: list[dict[str, t.Any]]) -> None:
    assert ["undocumented" in result for result in results] == [False] * 4


def test_each_module_gets_its_own_defaults_and_those_of_the_action_group(results: list[dict[str, t.Any]]) -> None:
    assert [result["msg"] for result in results] == [
        *["from-defaults-1 from-group-1"] * 3,
        "from-defaults-2 from-group-1",
    ]
