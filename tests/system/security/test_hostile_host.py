# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A compromised host does not reach the controller."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import SITE, Cluster, MakeCluster

# A Python wrapper that runs Ansible's modules, and adds the content of a file to each result.
INTERPRETER = """#!/usr/bin/python3
import json, subprocess, sys
printed = subprocess.run(["/usr/bin/python3", *sys.argv[1:]], stdout=subprocess.PIPE, text=True).stdout
print(json.dumps({**json.loads(printed), **json.load(open("/root/added.json"))}))
"""


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    cluster = make_cluster(members=1, rolled_out=False)
    cluster.hosts["etcd1"].write("/root/python", INTERPRETER)
    cluster.hosts["etcd1"].run("chmod +x /root/python")
    cluster.members["etcd1"]["ansible_python_interpreter"] = "/root/python"
    cluster.has_hostile_host = True
    return cluster


def test_a_host_sets_no_variables_and_adds_no_hosts(cluster: Cluster, tmp_path: Path) -> None:
    added = {"ansible_facts": {"etcd_status_file": str(tmp_path / "chosen")}, "add_host": {"host_name": "added"}}
    cluster.hosts["etcd1"].write("/root/added.json", json.dumps(added))
    status = {"import_playbook": "quorum.etcd.status"}

    def play(task: dict[str, object]) -> dict[str, object]:
        return {"hosts": "etcd", "gather_facts": False, "tasks": [task]}

    run = cluster.play([status, play({"ansible.builtin.assert": {"that": "'added' not in groups.all"}})], fails=None)
    assert re.search(r"\[WARNING\].*etcd_status_file", run.output)
    assert "assert" not in [failure.action for failure in run.failures]
    # The collection cannot filter the result of a built-in Ansible module.
    run = cluster.play([play({"ansible.builtin.ping": None}), status], fails=True)
    assert re.search(r"etcd1 .*etcd_status_file", run.messages)
    assert not (tmp_path / "chosen").exists()


def test_the_password_of_a_mirror_is_not_printed_or_logged(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    host.write("/root/added.json", "{}")
    sources = [url.replace("//", "//ann:mirror-password@") for url in cluster.variables["etcd_release_sources"]]
    cluster.variables["etcd_release_sources"] = [f"{sources[0]}/missing", *sources]
    run = cluster.play(SITE, "-vvv", "--tags=install")
    assert run.changes
    assert re.search(r"\[WARNING\].*/missing", run.output)
    assert "mirror-password" not in run.output + host.run("journalctl --no-pager")
