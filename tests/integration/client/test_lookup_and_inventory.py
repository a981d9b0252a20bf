# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the lookup and the inventory plugin in Ansible. ``test_connections.py`` and ``lookup_kv`` have more cases."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.integration.support import Cluster
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

pytestmark = pytest.mark.modules

ROOT = Path(__file__).resolve().parents[3]


@pytest.fixture
def cluster(clusters: t.Callable[..., Cluster]) -> Cluster:
    return clusters(ETCD_3_6).bootstrap(1)


def run(cluster: Cluster, *words: str) -> str:
    """Run an Ansible command with two endpoints in its environment. The first endpoint is down."""
    done = subprocess.run(
        [str(Path(sys.executable).with_name(words[0])), *words[1:]],
        env={
            **os.environ,
            "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache"),
            "ETCDCTL_ENDPOINTS": f"http://127.0.0.1:1,{cluster.endpoints[0]}",
        },
        cwd=cluster.directory,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_lookup_takes_endpoints_from_the_environment(cluster: Cluster) -> None:
    cluster.client().put(b"/app/color", b"blue")
    lookup = "{{ lookup('quorum.etcd.kv', '/app/color') }}"
    assert '"msg": "blue"' in run(cluster, "ansible", "localhost", "-mdebug", f"-amsg={lookup}")


def test_the_inventory_plugin_lists_the_members_and_the_leader(cluster: Cluster) -> None:
    (cluster.directory / "main.etcd_members.yml").write_text("plugin: quorum.etcd.members\n")
    inventory = json.loads(run(cluster, "ansible-inventory", "-imain.etcd_members.yml", "--list"))
    assert inventory["etcd"]["hosts"] == inventory["etcd_leader"]["hosts"] == ["n1"]
    assert "127.0.0.1" in str(inventory["_meta"]["hostvars"]["n1"]["ansible_host"])


def test_workers_can_use_grpc_after_the_main_process_has_used_it(clusters: t.Callable[..., Cluster]) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1, ETCD_ENABLE_GRPC_GATEWAY="false")
    cluster.client().put(b"/app/color", b"blue")
    lookup = "{{ lookup('quorum.etcd.kv', '/app/color', timeout=30) }}"
    play = {"name": lookup, "hosts": "etcd", "gather_facts": False, "tasks": [{"debug": {"msg": lookup}}]}
    (cluster.directory / "play.yml").write_text(json.dumps([play]))
    (cluster.directory / "main.etcd_members.yml").write_text("plugin: quorum.etcd.members\n")
    output = run(cluster, "ansible-playbook", "-imain.etcd_members.yml", "play.yml")
    assert "PLAY [blue]" in output
    assert '"msg": "blue"' in output
