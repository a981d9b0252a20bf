# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The inventory of a cluster in two data centers is lost, and ``quorum.etcd.adopt`` writes it again."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import MakeCluster, restarted
from ansible_collections.quorum.etcd.tests.system.steps import play

pytestmark = pytest.mark.soak


def test_a_cluster_with_standby_members_gets_its_inventory_back(make_cluster: MakeCluster, tmp_path: Path) -> None:
    """Nothing changes afterwards, and the standby members can still take over."""
    quota = {"quota-backend-bytes": 4 << 30}
    login: dict[str, t.Any] = {"etcd_auth_password": "of root"}
    cluster = make_cluster(members=4, rolled_out=False, etcd_tls=True, etcd_auth=True, etcd_settings=quota, **login)
    for host, variables in cluster.members.items():
        variables["etcd_datacenter"] = "fra" if host in ("etcd1", "etcd2") else "ams"
    cluster.site(etcd_allow_downtime=True)
    before = cluster.servers()
    addresses = "".join(f"{cluster.host(host).address}," for host in reversed(list(cluster.members)))
    arguments = ["-i", addresses, "-u", "root", f"--extra-vars={json.dumps(login)}", "quorum.etcd.adopt"]
    run = play(cluster, tmp_path / "user", *arguments)
    assert run.code == 0
    assert "promote" not in run.output
    kept = {name: cluster.variables[name] for name in ("etcd_release_sources", "etcd_tls_dir", *login)}
    cluster.inventory = yaml.safe_load((tmp_path / "user" / "inventory.yml").read_text())
    datacenters = {host: variables["etcd_datacenter"] for host, variables in cluster.members.items()}
    assert datacenters == {"etcd1": "main", "etcd2": "main", "etcd3": "ams", "etcd4": "ams"}
    assert cluster.variables["etcd_settings"] == {**quota, "auto-compaction-retention": "1h"}
    cluster.variables.update(kept)
    assert not cluster.site().changes
    assert restarted(before, cluster.servers()) == []
    cluster.play("quorum.etcd.switchover", etcd_switchover_to="ams")
    (listed,) = cluster.etcdctl("member list", host="etcd3")
    assert {member["name"] for member in listed["members"] if not member.get("isLearner")} == {"etcd3", "etcd4"}
    assert cluster.host("etcd3").server().environment["ETCD_QUOTA_BACKEND_BYTES"] == str(4 << 30)
