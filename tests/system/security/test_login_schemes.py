# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a cluster with authentication can change between HTTP and HTTPS."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Run

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(etcd_auth=True, etcd_auth_password="rather-secret-7193", etcd_settings={"bcrypt-cost": 4})


def assert_logged_in_everywhere(run: Run) -> None:
    results = str([result.result for result in run.results])
    assert "without the cluster lock" not in results
    assert "clear text" not in results


@pytest.mark.parametrize("modes", [("optional", True), ("optional", False)])
def test_the_scheme_changes_by_way_of_optional(cluster: Cluster, modes: tuple[str, bool]) -> None:
    for mode in modes:
        cluster.variables["etcd_tls"] = mode
        assert_logged_in_everywhere(cluster.site())
    assert not cluster.site().changes


def test_the_scheme_changes_directly_with_allowed_downtime(cluster: Cluster) -> None:
    cluster.variables["etcd_tls"] = True
    assert_logged_in_everywhere(cluster.site(etcd_allow_downtime=True))

    (backup,) = cluster.play("quorum.etcd.backup").changes
    assert backup.result["snapshot"]["proven"]
    cluster.host("etcd1").run(f"export ETCDCTL_USER={cluster.user} ETCDCTL_PASSWORD=; etcd-away && etcd-away --back")

    cluster.variables["etcd_tls"] = False
    assert_logged_in_everywhere(cluster.site(etcd_allow_downtime=True))
