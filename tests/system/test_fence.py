# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fencing watcher works in its sandbox."""

from __future__ import annotations

from ansible_collections.quorum.etcd.tests.system.harness import MakeCluster, eventually, soak
from ansible_collections.quorum.etcd.tests.system.test_failover import podman


@soak
def test_the_confined_watcher_stops_a_member_that_was_cut_off(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=2, rolled_out=False, etcd_tls=True)
    cluster.members["etcd1"]["etcd_datacenter"], cluster.members["etcd2"]["etcd_datacenter"] = "fra", "ams"
    cluster.site()
    lost, standby = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    outside = (standby.address, standby.address.rpartition(".")[0] + ".1")  # and the controller
    podman(lost, "exec", "sh", "-c", "; ".join(f"ip route add blackhole {address}/32" for address in outside))
    cluster.play("quorum.etcd.failover", etcd_failover_to="ams", fails=None)
    podman(lost, "exec", "sh", "-c", "; ".join(f"ip route del blackhole {address}/32" for address in outside))
    eventually(lambda: lost.run("systemctl is-active etcd || true").strip() == "inactive", "the member stops")
    assert "The other data center serves now" in lost.run("journalctl --no-pager --unit=etcd-fence")
    assert standby.run("systemctl is-active etcd").strip() == "active"
