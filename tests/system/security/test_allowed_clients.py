# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the playbooks keep managing a cluster that allows only certain client certificates."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import MakeCluster, restarted

pytestmark = pytest.mark.soak

SETTING = "client-cert-allowed-hostname"


def test_the_value_that_the_refusal_names_locks_no_playbook_out(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=3, etcd_tls=True)
    before, advised = cluster.servers(), "shop.example.test,localhost,operator"
    assert advised in cluster.site(fails=True, etcd_settings={SETTING: "shop.example.test"}).messages
    assert restarted(before, cluster.servers()) == []

    cluster.variables.update(etcd_settings={SETTING: advised}, etcd_python_client="package")
    cluster.site()
    assert len(restarted(before, cluster.servers())) == 3
    assert not cluster.site().changes
    cluster.play("quorum.etcd.backup")
