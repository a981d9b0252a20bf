# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster goes from the oldest to the newest version in one run, and down again, while a client writes."""

from __future__ import annotations

import json
import re

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    BAD_SETTINGS,
    Cluster,
    KillPoint,
    MakeCluster,
    Writer,
    eventually,
    kill_at,
    restarted,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_5, ETCD_3_6, ETCD_3_7

OLDEST, OLD, MIDDLE, NEW = ETCD_3_4, ETCD_3_5, ETCD_3_6, ETCD_3_7


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    # The high snapshot-count keeps etcd from taking a raft snapshot by itself.
    return make_cluster(etcd_version=OLDEST, etcd_settings={"snapshot-count": 1000000})


def versions(cluster: Cluster) -> set[str]:
    return {member.version for member in cluster.state().values()}


def downgrade(cluster: Cluster) -> str:
    """Return the target version of the current downgrade, or an empty string if there is no downgrade."""
    (status,) = cluster.etcdctl("endpoint status")
    return str(status[0]["Status"]["downgradeInfo"].get("targetVersion", ""))


def wait_for_version(cluster: Cluster, version: str) -> None:
    """Wait until the members have agreed on a minor version."""
    command = "curl --silent --fail http://127.0.0.1:2379/version"
    host = cluster.hosts["etcd1"]
    eventually(lambda: json.loads(host.run(command))["etcdcluster"] == version, f"cluster version {version}")


@pytest.mark.soak
def test_a_problem_of_a_later_version_stops_the_upgrade_before_any_restart(cluster: Cluster, writer: Writer) -> None:
    before = cluster.servers()
    lacking = cluster.site(fails=True, etcd_version=NEW, etcd_upgrade_through=["3.6.11"])
    assert re.search(r"etcd-v3\.6\.11-linux-amd64\.tar\.gz .*404", lacking.messages)
    removed = cluster.site(fails=True, etcd_version=NEW, etcd_settings={"experimental-compaction-batch-limit": 500})
    assert re.search(r"3\.7\b.* compaction-batch-limit", removed.messages)
    assert cluster.servers() == before


def test_an_upgrade_over_three_minor_versions_survives_a_rollback_and_kills(
    cluster: Cluster, writer: Writer, *, is_soak: bool
) -> None:
    ids = {name: member.id for name, member in cluster.state().items()}
    settings = {"snapshot-count": 1000000, "compaction-batch-limit": 500}
    cluster.variables.update(etcd_version=NEW, etcd_settings=settings)
    before = cluster.servers()
    failed = cluster.site(fails=True, etcd_settings={**settings, **BAD_SETTINGS})
    assert failed.rolled_back
    assert restarted(before, cluster.servers()) == failed.failed_on
    assert versions(cluster) == {OLDEST}
    assert re.search(rf"{OLD} .*{failed.failed_on[0]}.* 3\.4\b", failed.output), "where the upgrade has stopped"
    assert "ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT: (none) → 500" in failed.output, "3.5 has it by this name"

    for version in (OLD, MIDDLE, NEW) if is_soak else (MIDDLE,):
        kill_at(cluster, KillPoint(version, test=f"[ /etc/etcd/release -ef /opt/etcd/{version} ] && ! pidof etcd"))
    run = cluster.site()
    # Nothing is installed once the first member has restarted.
    assert not any(one.action == "release" for one in run.changes)
    assert versions(cluster) == {NEW}
    assert {server.environment["ETCD_COMPACTION_BATCH_LIMIT"] for server in cluster.servers().values()} == {"500"}
    assert {name: member.id for name, member in cluster.state().items()} == ids
    wait_for_version(cluster, "3.7.0")
    assert not cluster.site().changes


@pytest.mark.soak
def test_a_downgrade_is_cancelled_and_then_goes_down_two_minor_versions(cluster: Cluster, writer: Writer) -> None:
    cluster.variables.update(etcd_version=NEW, etcd_settings={"snapshot-count": 1000000})
    cluster.site()
    wait_for_version(cluster, "3.7.0")
    ids = {name: member.id for name, member in cluster.state().items()}

    # Downgrade only one member, as a run does that is killed after its first turn.
    one = f"{{{{ '{MIDDLE}' if inventory_hostname == 'etcd2' else '{NEW}' }}}}"
    cluster.site(etcd_version=one, etcd_allow_downgrade=True)
    assert downgrade(cluster) == "3.6.0"
    cluster.site()
    assert versions(cluster) == {NEW}
    assert not downgrade(cluster), "the downgrade was cancelled"

    cluster.variables["etcd_allow_downgrade"] = True
    for version in (MIDDLE, OLD):
        cluster.variables["etcd_version"] = version
        cluster.site()
        assert versions(cluster) == {version}
    assert {name: member.id for name, member in cluster.state().items()} == ids
    wait_for_version(cluster, "3.5.0")
