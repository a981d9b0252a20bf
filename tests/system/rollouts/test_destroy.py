# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that destroying a cluster requires its name, and removes the whole cluster."""

from __future__ import annotations

import pytest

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


@pytest.mark.soak
@pytest.mark.parametrize("settings", [{}, {"wal-dir": "/var/lib/etcd-wal/wal"}], ids=["default", "separate WAL"])
def test_a_second_run_deletes_the_moved_data_of_the_cluster_and_its_past(
    make_cluster: MakeCluster, settings: dict[str, str]
) -> None:
    cluster = make_cluster(members=1, rolled_out=False, etcd_settings=settings)
    cluster.variables["etcd_backup_fetch_dir"] = str(cluster.directory / "backups")
    host = cluster.host("etcd1")
    cluster.site()
    cluster.etcdctl("put /secret swordfish")
    cluster.play("quorum.etcd.backup")
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    cluster.play(DESTROY, etcd_destroy="etcd")
    for inventory in cluster.directory.glob("run*/inventory.json"):
        inventory.unlink()  # each run has its own file, and the record of another existing inventory does not count
    host.run("cp -a $(ls -d /var/lib/etcd.aside-* | head -1) /var/lib/etcd.aside-member.keep")

    def list_directories_with_keys() -> set[str]:
        return {path.partition("/member/")[0] for path in host.run("grep -rl swordfish /var/lib/etcd*").split()}

    before = list_directories_with_keys()
    assert "[destroy-unconfirmed]" in cluster.play(DESTROY, fails=True, etcd_destroy_data=True).messages
    cluster.play(DESTROY, "--check", etcd_destroy="etcd", etcd_destroy_data=True)
    assert list_directories_with_keys() == before
    assert "aside-member.keep" in cluster.play(DESTROY, etcd_destroy="etcd", etcd_destroy_data=True).output
    assert list_directories_with_keys() == {"/var/lib/etcd.aside-member.keep"}
    assert not cluster.play(DESTROY, etcd_destroy="etcd", etcd_destroy_data=True).changes
