# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that destroying a cluster requires its name, and removes the whole cluster."""

from __future__ import annotations

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster

DESTROY = "quorum.etcd.destroy"


def left(cluster: Cluster) -> dict[str, str]:
    """Return the etcd files, data directories and processes that remain on each host."""
    listed = "ls -d /etc/etcd/* /etc/systemd/system/etcd* /var/lib/etcd* 2>/dev/null; pgrep -x etcd || true"
    return {host: cluster.host(host).run(listed).strip() for host in cluster.members}


def test_a_cluster_is_only_destroyed_by_name_and_its_data_is_moved_aside(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(etcd_tls=True)
    before = left(cluster)
    refused = cluster.play(DESTROY, fails=True).messages
    assert "[destroy-unconfirmed]" in refused
    assert "-e etcd_destroy=etcd" in refused
    assert "etdc" in cluster.play(DESTROY, fails=True, etcd_destroy="etdc").messages
    assert (
        "delete /var/lib/etcd"
        in cluster.play(DESTROY, "--check", "-v", etcd_destroy="etcd", etcd_destroy_data=True).output
    )
    assert left(cluster) == before

    cluster.play(DESTROY, etcd_destroy="etcd")
    for host, found in left(cluster).items():
        assert [line.partition(".aside-")[0] for line in found.splitlines()] == ["/var/lib/etcd"], host
        assert ".aside-" in found
    assert not cluster.play(DESTROY, etcd_destroy="etcd").changes
    cluster.site()
    assert {one.healthy for one in cluster.state().values()} == {True}
