# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the tasks that reboot a machine, with a fake of the module that stops and starts the member.

The tasks run on the controller, so the role does not reboot the machine.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

TASKS = Path(__file__).parents[3] / "roles/etcd/tasks/reboot/machine.yml"
# A fake module that records its calls. The file "failures" has the result for each state that should fail.
SERVER = """\
#!/usr/bin/python
# WANT_JSON
import json, os, sys
options = json.load(open(sys.argv[1]))
place = os.environ["PLACE"]
with open(place + "/calls", "a") as calls:
    print(options["state"], options.get("former_boot", "-"), options.get("member_id", "-"), file=calls)
failures = json.load(open(place + "/failures"))
print(json.dumps(failures.get(options["state"]) or {"actions": [], "member_id": "a1"}))
"""


def carry_out(place: Path, tasks: list[t.Any], **failures: dict[str, t.Any]) -> tuple[list[str], str]:
    """Run the reboot tasks with ``tasks`` as ``etcd_reboot_tasks``, and return the module calls and the output."""
    modules = place / "ansible_collections/quorum/etcd/plugins/modules"
    modules.mkdir(parents=True)
    (modules / "server_state.py").write_text(SERVER)
    (modules / "reboots.py").touch()  # Ansible also resolves the modules of skipped tasks
    (place / "failures").write_text(json.dumps(failures))
    (place / "tasks.yml").write_text(json.dumps(tasks))
    play = {
        "hosts": "all",
        "gather_facts": False,
        "vars": {
            "__etcd_reboot": {"step": {"boot_id": "one", "stays": True}},
            "__etcd_together": ["localhost"],
            "__etcd_reboots_it": True,
            "etcd_reboot_tasks": str(place / "tasks.yml"),
        },
        "tasks": [{"ansible.builtin.include_tasks": str(TASKS)}],
    }
    (place / "play.yml").write_text(json.dumps([play]))
    interpreter = f"-eansible_python_interpreter={sys.executable}"
    done = subprocess.run(
        [sys.executable, "-m", "ansible", "playbook", "-ilocalhost,", "-clocal", interpreter, str(place / "play.yml")],
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(place), "PLACE": str(place), "ANSIBLE_NOCOLOR": "1"},
        cwd=place,
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode != 0) == (bool(failures) or "false" in str(tasks)), done.stdout
    return (place / "calls").read_text().splitlines(), done.stdout


@pytest.mark.long
def test_a_member_that_is_not_back_is_waited_for_once(tmp_path: Path) -> None:
    """Each wait takes minutes if the member cannot reach its peers."""
    failure = {"failed": True, "msg": "not healthy within 120 s.", "log": []}
    calls, output = carry_out(tmp_path, [], back=failure)
    assert calls == ["away - -", "away - -", "back - a1"]
    assert "localhost was not rebooted. not healthy within 120 s." in output


@pytest.mark.long
def test_a_member_starts_again_after_tasks_that_fail(tmp_path: Path) -> None:
    calls, output = carry_out(tmp_path, [{"name": "Update", "ansible.builtin.command": "false"}])
    assert calls == ["away - -", "back - -"]
    assert "its member runs again. What failed: Update" in output


@pytest.mark.long
def test_the_machine_that_runs_ansible_only_gets_the_tasks(tmp_path: Path) -> None:
    calls, output = carry_out(tmp_path, [{"name": "Update", "ansible.builtin.command": "true"}])
    assert calls == ["away - -", "away - -", "back - a1"]
    assert "TASK [Update]" in output
