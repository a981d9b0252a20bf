# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Follows the guide "Add a role variable" in a copy of the tree: the new variables reach the server."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
PAGE = ROOT / "docs" / "development" / "architecture.md"
TOOL = "tests/tools/variables_page.py"

SPEC = "plugins/plugin_utils/_desired/variables.py"
UNIT = "plugins/plugin_utils/_desired/units/etcd.service"

OPTIONS = """\
      etcd_profiling:
        description: Serve profiles.
        type: bool
        default: false
      etcd_open_files:
        description: Limit open files.
        type: int
        default: 65536
"""

# For each file, the text to put in, and the text that it follows. The boolean becomes a setting, the number a line of
# the unit.
ADDITIONS = (
    ("roles/etcd/defaults/main.yml", "---\n", "etcd_profiling: false\netcd_open_files: 65536\n"),
    ("roles/etcd/meta/argument_specs.yml", "    options: &options\n", OPTIONS),
    (SPEC, '    listen_address: str = ""\n', "    profiling: bool = False\n    open_files: int = 65536\n"),
    (SPEC, '        "name": spec.name,\n', '        "enable-pprof": spec.profiling,\n'),
    (UNIT, "LimitNOFILE=65536\n{limits}", "\nLimitNOFILE={spec.open_files}"),
)

EVALUATE = """
import json, sys
from ansible.plugins.loader import init_plugin_loader
sys.path.insert(0, sys.argv[1])
init_plugin_loader([sys.argv[1]])
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec
server = desired_member(member_spec(**json.loads(sys.argv[2])))
print(json.dumps([server.environment["ETCD_ENABLE_PPROF"], server.unit]))
"""


def run(*command: str | Path) -> str:
    result = subprocess.run([sys.executable, *command], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    return result.stdout


@pytest.mark.long
@pytest.mark.skipif(not (ROOT / TOOL).exists(), reason="needs a checkout")
def test_new_variables_reach_the_server(tmp_path: Path) -> None:
    (guide,) = re.findall(r"(?ms)^## Add a role variable$(.+?)^## ", PAGE.read_text())
    files = set(re.findall(r"`([\w/]+/\w+\.\w+)`", guide))
    assert {name for name, _before, _text in ADDITIONS} <= files
    assert [name for name in files if not (ROOT / name).is_file()] == []

    copy = tmp_path / "ansible_collections/quorum/etcd"
    for folder in ("docs", "meta", "plugins", "roles", "tests/tools", "tests/unit"):
        shutil.copytree(ROOT / folder, copy / folder, ignore=shutil.ignore_patterns("__pycache__", "fixtures"))
    for name, before, text in ADDITIONS:
        content = (copy / name).read_text()
        assert before in content, f"{name}: {before}"
        (copy / name).write_text(content.replace(before, before + text, 1))

    variables = json.dumps({"etcd_profiling": True, "etcd_open_files": 1024})
    profiling, unit = json.loads(run("-c", EVALUATE, tmp_path, variables))
    assert profiling == "true"
    assert "\nLimitNOFILE=1024\n" in unit
    run(copy / TOOL)
    page = (copy / "docs" / "reference" / "variables.md").read_text()
    assert "| `etcd_profiling` | bool | `false` | Serve profiles. |" in page
