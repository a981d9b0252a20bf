# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After a power cut, all machines have different addresses."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    PLAY_TIMEOUT_SECONDS,
    Cluster,
    KillPoint,
    MakeCluster,
    Writer,
    kill_at,
)

pytestmark = pytest.mark.soak

# Additional addresses for the members. Ansible and the writer keep using the hosts' original addresses.
ADDRESS = "198.18.{}.{}"
CONNECTS = KillPoint(
    "a member connects the others",
    test="for pid in $(pidof etcd); do tr '\\0' '\\n' </proc/$pid/environ; done 2>/dev/null | grep -q ^HTTP_PROXY=",
    modules=True,
)


def give(cluster: Cluster, network: int, *numbers: int) -> None:
    """Replace the address of each member, on its host and in the inventory."""
    for (name, variables), number in zip(cluster.members.items(), numbers):
        variables["etcd_address"] = ADDRESS.format(network, number)
        cluster.hosts[name].run(
            f"ip address flush dev eth0 to 198.18.0.0/15; ip address add {variables['etcd_address']}/24 dev eth0"
        )


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(rolled_out=False, etcd_tls=True, etcd_listen_address="0.0.0.0")
    give(made, 0, 11, 12, 13)
    made.site()
    return made


@pytest.mark.parametrize(
    ("network", "numbers", "killed"),
    [(0, (12, 13, 11), False), (1, (11, 12, 13), True)],
    ids=["exchanged", "another subnet, and the run is killed"],
)
def test_members_reconnect_at_their_new_addresses(
    cluster: Cluster, writer: Writer, network: int, numbers: tuple[int, ...], *, killed: bool
) -> None:
    writer.max_gap_seconds = PLAY_TIMEOUT_SECONDS
    ids = {name: member.id for name, member in cluster.state().items()}
    for host in cluster.hosts.values():
        host.run("systemctl kill --signal=KILL etcd; systemctl stop etcd")
    give(cluster, network, *numbers)
    if killed:
        kill_at(cluster, CONNECTS, etcd_old_machines_gone=["etcd"])
    else:
        assert "[old-machines-may-run]" in cluster.site(fails=True).messages
    cluster.site(etcd_old_machines_gone=["etcd"])
    assert {name: member.id for name, member in cluster.state().items()} == ids
    assert not cluster.site().changes
