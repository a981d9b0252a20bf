# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups and restores of a cluster with keys of the v2 API."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import MakeCluster
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

RESTORE = "quorum.etcd.restore"


@pytest.mark.soak
def test_v2_keys_are_not_dropped_silently(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, etcd_version=ETCD_3_5, etcd_tls=False, etcd_settings={"enable-v2": True})
    host = cluster.hosts["etcd1"]
    host.run(f"env -i ETCDCTL_API=2 /etc/etcd/release/etcdctl --endpoints={cluster.client_url('etcd1')} set /old key")
    for playbook in ("quorum.etcd.backup", "quorum.etcd.status"):
        assert "v2 keys" in cluster.play(playbook).output
    assert "v2 keys" in cluster.site("--check", etcd_backup_every="1h").output
    host.run("systemctl stop etcd")
    assert "[data-would-be-lost]" in cluster.play(RESTORE, fails=True, etcd_restore="survivors").messages
    cluster.play(RESTORE, etcd_restore="survivors", etcd_allow_data_loss=True)
