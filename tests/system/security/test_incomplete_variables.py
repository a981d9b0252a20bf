# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a real member loses neither TLS nor a setting through a run whose variables are incomplete or mistaken."""

from __future__ import annotations

from pathlib import Path

import pytest

from ..harness import SITE, Cluster, MakeCluster

pytestmark = pytest.mark.soak

RESTORE = "quorum.etcd.restore"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    return make_cluster(
        members=1,
        etcd_tls="",
        etcd_settings={"client-cert-auth": True, "snapshot-count": 20000},
        etcd_backup_fetch_dir=str(tmp_path_factory.mktemp("backups")),
    )


def test_a_renamed_service_is_refused_with_any_directories(cluster: Cluster) -> None:
    before = cluster.servers()
    for directories in ({}, {"etcd_data_dir": "/var/lib/etcd"}, {"etcd_config_dir": "/etc/etcd"}):
        run = cluster.site(fails=True, etcd_service="etcd-main", **directories)
        assert "[service-renamed]" in run.messages
        assert "does NOT serve" not in run.output
        assert not run.changes
    assert cluster.servers() == before


def test_variables_next_to_an_importing_playbook_are_not_ignored(cluster: Cluster, tmp_path: Path) -> None:
    playbook, variables = tmp_path / "site.yml", tmp_path / "group_vars" / "etcd.yml"
    playbook.write_text(f"- import_playbook: {SITE}")
    variables.parent.mkdir()
    variables.write_text("etcd_cluster_name: '{{ team }}'\nteam: orders\netcd_service: etcd\netcd_peer_port: 2380")
    assert "[variables-unread]" in cluster.play(str(playbook), fails=True).messages
    assert not cluster.play(str(playbook), etcd_cluster_name="etcd").changes


def test_a_restore_keeps_tls_and_shows_the_settings_that_it_changes(cluster: Cluster, tmp_path: Path) -> None:
    cluster.etcdctl("put /secret value")
    cluster.play("quorum.etcd.backup")
    (snapshot,) = Path(cluster.variables["etcd_backup_fetch_dir"]).glob("*.db")
    dry_run = cluster.play(RESTORE, "--check", etcd_restore=str(snapshot), etcd_settings={"client-cert-auth": True})
    assert "ETCD_SNAPSHOT_COUNT" in dry_run.output

    cluster.play("quorum.etcd.destroy", etcd_destroy="etcd")
    cluster.variables.update(etcd_tls_dir=str(tmp_path / "pki"), etcd_backup_fetch_dir=str(tmp_path / "backups"))
    without_description = tmp_path / "snapshot.db"
    without_description.write_bytes(snapshot.read_bytes())
    assert "[tls-mode-unknown]" in cluster.play(RESTORE, fails=True, etcd_restore=str(without_description)).messages

    cluster.play(RESTORE, etcd_restore="latest")  # from the host's backup directory
    secret, members = cluster.etcdctl("get /secret", "member list")
    assert secret["count"] == 1
    (member,) = members["members"]
    assert {url.partition(":")[0] for url in (*member["clientURLs"], *member["peerURLs"])} == {"https"}
