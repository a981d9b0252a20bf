# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test runs whose mirror lacks the default release, or serves an archive that no pinned checksum confirms."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, VERSION, Cluster, MakeCluster, role_play
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_7

pytestmark = pytest.mark.soak


def running_versions(cluster: Cluster) -> set[str]:
    return {member.version for member in cluster.state().values()}


def test_a_release_over_plain_http_is_installed_only_with_the_printed_pin(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, rolled_out=False, etcd_version=ETCD_3_4)

    run = cluster.site(fails=True, etcd_release_checksums={})

    assert not cluster.hosts["etcd1"].run("find /opt -type f -name 'etcd*'")
    pin = re.findall(r"etcd_release_checksums: {.*?}}", run.output)[0]
    cluster.site(**yaml.safe_load(pin))
    assert running_versions(cluster) == {ETCD_3_4}
    assert not cluster.site(etcd_release_checksums={}).changes


def test_another_build_of_the_default_release_is_installed_only_with_its_checksum(make_cluster: MakeCluster) -> None:
    sources = [f"controller://{ROOT}/.cache/mirror"]
    cluster = make_cluster(members=1, rolled_out=False, etcd_version="", etcd_release_sources=sources)

    assert "etcd_release_checksums" in cluster.site(fails=True, etcd_release_checksums={}).messages
    assert not cluster.hosts["etcd1"].run("find /opt -type f -name 'etcd*'")

    cluster.site()  # the lab pins the checksums of its builds
    assert running_versions(cluster) == {ETCD_3_7}
    assert not cluster.site(etcd_release_checksums={}).changes


def test_a_restore_with_a_mirror_that_lacks_the_default_names_the_variable(
    make_cluster: MakeCluster, tmp_path: Path
) -> None:
    cluster = make_cluster(members=1, etcd_backup_fetch_dir=str(tmp_path / "backups"))
    cluster.etcdctl("put color green")
    cluster.play("quorum.etcd.backup")
    cluster.reset()
    (tmp_path / f"v{VERSION}").symlink_to(ROOT / ".cache" / "mirror" / f"v{VERSION}")
    cluster.variables.update(etcd_version="", etcd_release_sources=[f"controller://{tmp_path}"])

    assert "set etcd_version" in cluster.play("quorum.etcd.restore", fails=True, etcd_restore="latest").output

    cluster.play("quorum.etcd.restore", etcd_version=VERSION, etcd_restore="latest")
    assert cluster.etcdctl("get color")[0]["count"] == 1


def test_a_new_proxy_gets_the_default_release(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, rolled_out=False)
    plays = [role_play("proxy", "etcd", proxy_endpoints=["http://127.0.0.1:12379"])]
    assert "set proxy_version" in cluster.play(plays, fails=True, proxy_release_sources=["file:///nowhere"]).output

    cluster.play(plays, proxy_release_sources=cluster.variables["etcd_release_sources"])

    assert f"/opt/etcd/{ETCD_3_7}/etcd gateway" in cluster.hosts["etcd1"].run("pgrep --list-full etcd")
