# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""``quorum.etcd.adopt`` reports hosts that it cannot describe, and hosts that belong to two clusters."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def hosts(make_cluster: MakeCluster) -> Cluster:
    """Return three hosts that have etcd binaries, but no running server."""
    made = make_cluster(rolled_out=False)
    archive = made.variables["etcd_release_sources"][0] + f"/v{ETCD_3_5}/etcd-v{ETCD_3_5}-linux-amd64.tar.gz"
    unpack = "tar -xz --strip-components=1 -C /usr/local/bin --wildcards '*/etcd' '*/etcdctl'"
    downloads = [host.start(f"curl --silent --fail {archive} | {unpack}") for host in made.hosts.values()]
    assert [download.wait() for download in downloads] == [0, 0, 0]
    return made


def start(*hosts: Host, members: t.Sequence[Host] = (), state: str = "new") -> None:
    """Start a member with empty data on each host. ``members`` is the whole cluster, and defaults to ``hosts``."""
    peers = ",".join(f"{host.name}=http://{host.address}:2380" for host in members or hosts)
    starts = []
    for host in hosts:
        client, peer = (f"http://{host.address}:{port}" for port in (2379, 2380))
        flags = (
            f"--name={host.name} --data-dir=/var/lib/etcd --initial-cluster={peers} --initial-cluster-state={state}"
            f" --listen-client-urls={client},http://127.0.0.1:2379 --advertise-client-urls={client}"
            f" --listen-peer-urls={peer} --initial-advertise-peer-urls={peer}"
        )
        run = f"systemd-run --quiet --unit=etcd --property=Type=notify /usr/local/bin/etcd {flags}"
        starts.append(host.start(f"systemctl stop etcd; rm -rf /var/lib/etcd; {run}"))
    assert {process.wait() for process in starts} == {0}


def refusal(hosts: Cluster, *options: str) -> str:
    run = hosts.play("quorum.etcd.adopt", *options, fails=True)
    assert not run.changes
    return run.messages


def test_adopt_refuses_incomplete_clusters_and_separates_two_clusters(hosts: Cluster, tmp_path: Path) -> None:
    first, second, third = hosts.hosts.values()
    assert "[no-server]" in refusal(hosts)

    start(first, second, third)
    third.run("useradd --create-home admin && cp -r /root/.ssh ~admin/ && chown -R admin ~admin/.ssh")
    message = refusal(hosts, "--extra-vars=ansible_user=admin", f"--limit={third.name}")
    assert "[not-root]" in message
    assert "--become" in message

    third.run("systemctl stop etcd")
    message = refusal(hosts)
    assert re.search(r"etcd3 .*/var/lib/etcd", message)
    assert "[unmanaged-member-down]" in message

    member = first.run("etcdctl member list | grep etcd3 | cut -d, -f1").strip()
    add = f"etcdctl member add etcd3 --learner --peer-urls=http://{third.address}:2380"
    eventually(lambda: "added" in first.run(f"etcdctl member remove {member}; {add}", check=False), "etcd3 is added")
    start(third, members=(first, second, third), state="existing")
    message = refusal(hosts)
    assert "[member-is-learner]" in message
    assert "[unmanaged-member-down]" not in message
    assert "etcdctl member promote" in message

    first.run("etcdctl member remove $(etcdctl member list | grep etcd3 | cut -d, -f1)")
    start(third)
    path = tmp_path / "adopted.yml"
    hosts.play("quorum.etcd.adopt", etcd_inventory_file=str(path))
    groups = yaml.safe_load(path.read_text())["etcd"]["children"]
    assert [list(group["hosts"]) for group in groups.values()] == [["etcd1", "etcd2"], ["etcd3"]]
