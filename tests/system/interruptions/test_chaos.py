# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inject failures while a cluster changes, and check that another run repairs the cluster.

A seed decides the place, the time and the duration of each failure.
"""

from __future__ import annotations

import random
import time

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import SITE, Cluster, Host, MakeCluster, Playbook, Writer

pytestmark = pytest.mark.soak

DISK = "/srv/etcd"
MOUNT = f"[Mount]\nWhat=tmpfs\nWhere={DISK}\nType=tmpfs\nOptions=size=600m,mode=0755\n"
_CHAIN = "type filter hook {} priority 0; policy drop;"
CUT = f"table inet cut {{ chain i {{ {_CHAIN.format('input')} }}; chain o {{ {_CHAIN.format('output')} }}; }}"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster whose members have small data disks that tests can fill."""
    made = make_cluster(rolled_out=False, etcd_data_dir=f"{DISK}/data")
    for host in made.hosts.values():
        host.run(f"printf '{MOUNT}' >/etc/systemd/system/srv-etcd.mount && systemctl start srv-etcd.mount")
    made.site()
    return made


def kill_the_run(playbook: Playbook, _host: Host, _seconds: float) -> None:
    playbook.kill()


def kill_the_server(_playbook: Playbook, host: Host, _seconds: float) -> None:
    host.run("pkill -KILL -x etcd || true")


def fill_the_disk(_playbook: Playbook, host: Host, seconds: float) -> None:
    host.run(f"dd if=/dev/zero of={DISK}/filler bs=1M 2>/dev/null; sleep {seconds}; rm {DISK}/filler")


def cut_the_network(_playbook: Playbook, host: Host, seconds: float) -> None:
    host.run(f"systemd-run --quiet sh -c \"nft '{CUT}'; sleep {seconds}; nft delete table inet cut\"")


def drop_the_data(_playbook: Playbook, host: Host, _seconds: float) -> None:
    host.run(f"rm -rf {DISK}/data/member; pkill -KILL -x etcd || true")


INJURIES = (fill_the_disk, cut_the_network, kill_the_server, drop_the_data, kill_the_run)


@pytest.mark.parametrize("case", range(len(INJURIES)))
def test_another_run_repairs_the_cluster(cluster: Cluster, writer: Writer, base_seed: int, case: int) -> None:
    chance, injury = random.Random(base_seed + case), INJURIES[case]
    writer.max_gap_seconds = float("inf")
    cluster.variables["etcd_settings"] = {"snapshot-count": 20000 + case}
    host = cluster.hosts[chance.choice(list(cluster.members))]
    with cluster.start(SITE) as playbook:
        time.sleep(chance.uniform(1.0, 9.0))
        injury(playbook, host, chance.uniform(2.0, 6.0))
        playbook.wait()
    cured = cluster.site(fails=None)
    if cured.code != 0:
        assert injury is drop_the_data
        assert f"-e etcd_replace_members={host.name}" in cured.messages
        cluster.site(etcd_replace_members=[host.name])
    assert not cluster.site().changes
    for server in cluster.servers().values():
        assert server.environment["ETCD_SNAPSHOT_COUNT"] == str(20000 + case)
