# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the commands of the README as they are printed, on fresh machines, and read their output.

Only the hosts' addresses and the repository's URL are replaced. The hosts download etcd from the lab's mirror.
"""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Host, MakeCluster
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks, page
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import Reader
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Edit
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import walk_through

INSTALL, WITHOUT_HOSTS = "Install", "Try it without hosts"
FIRST_SCREEN_LINES = 50
BUILD_COMMAND = "ansible-galaxy collection build"
# Matches a warning, a note, a "not checked" line, and the code at the end of a finding.
REMARK = re.compile(r"(?i:warning|\bnote:|not checked)|^ .*\[[a-z]+(-[a-z0-9]+)+\]")
EXPECTED_REMARKS = {
    "note: to use the cluster from here": "the user needs this command to connect",
    "note: compaction discards old revisions": "the plan of a new cluster states its compaction",
    "keep it secret, and keep a copy": "the run has created CA keys, and the README sets no vault password",
    **dict.fromkeys(
        ("[disk-slow]", "[processors-busy]", "[network-slow]", "[leader-unstable]"),
        "the test hosts share one disk and a few CPUs with other tests",
    ),
}


@pytest.fixture(scope="module")
def machines(make_cluster: MakeCluster) -> list[Host]:
    return list(make_cluster(rolled_out=False).hosts.values())


def copy_checkout(reader: Reader) -> Path:
    """Return a repository with the files of this checkout, including their uncommitted changes."""
    copy = reader.project.with_name("checkout")
    shutil.copytree(ROOT, copy, symlinks=True, ignore=shutil.ignore_patterns(".cache", ".git", ".venv", "__pycache__"))
    reader.run(f"cd {copy} && git init --quiet && git add . && git commit --quiet --message Copy")
    return copy


def install_in_each_way(reader: Reader) -> list[str]:
    """Build the archive, run each command that installs the collection, and return the outputs."""
    checkout = copy_checkout(reader)
    outputs = [reader.run(f"cd {checkout}\n{BUILD_COMMAND}")]
    collection = Path(reader.environment["HOME"], ".ansible/collections/ansible_collections/quorum/etcd")
    for command in page.read_readme_commands()[INSTALL]:
        shutil.rmtree(collection, ignore_errors=True)  # the commands are alternatives
        outputs.append(reader.run(f"cd {checkout}\n{command.replace('<REPOSITORY_URL>', checkout.as_uri())}"))
        assert (collection / "playbooks/site.yml").is_file()
    return outputs


def find_unexpected_remarks(output: str) -> list[str]:
    remarks = filter(REMARK.search, output.splitlines())
    return [line for line in remarks if not any(expected in line for expected in EXPECTED_REMARKS)]


def test_no_command_is_left_out() -> None:
    commands = page.read_readme_commands()
    assert list(commands) == [INSTALL, common_tasks.CREATE.heading, WITHOUT_HOSTS]
    # Other stages of the test suite run these targets.
    assert [command.split()[:2] for command in commands[WITHOUT_HOSTS]] == [["make", "demo"], ["make", "test"]]

    text = page.README.read_text()
    assert set(re.findall(r"```(\w+)", text)) == {"console", "yaml"}
    assert re.findall(r"`(ansible-(?:galaxy|playbook) [^`]+)`", text) == [BUILD_COMMAND]


def test_the_commands_are_on_the_first_screen() -> None:
    later_lines = page.README.read_text().splitlines()[FIRST_SCREEN_LINES:]
    assert [line for line in later_lines if line.startswith("$ ")] == []


def test_the_commands_lead_to_a_healthy_cluster(machines: list[Host]) -> None:
    with walk_through(machines) as walkthrough:
        project = walkthrough.reader.project
        outputs = install_in_each_way(walkthrough.reader)

        inventory, _command = common_tasks.CREATE.read_steps()
        assert isinstance(inventory, Edit)
        walkthrough.edit_inventory(inventory)
        outputs.append(walkthrough.execute(common_tasks.PREVIEW))
        assert [path.name for path in project.iterdir()] == ["inventory.yml"]

        outputs.append(walkthrough.execute(common_tasks.CREATE))
        written = json.loads(machines[0].run("etcdctl put greeting hello --write-out=json"))
        record = json.loads((project / ".etcd/pki/etcd/cluster.json").read_text())
        assert record["ids"] == [f"{written['header']['cluster_id']:x}"]

        (status_command,) = re.findall(r"to check: +(.+)", outputs[-1])
        outputs.append(walkthrough.run(status_command))
        assert "3 of 3" in outputs[-1]

        outputs.append(walkthrough.check_further_run(common_tasks.CREATE))
        assert find_unexpected_remarks("".join(outputs)) == []
