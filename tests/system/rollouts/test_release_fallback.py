# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the releases that the collection chooses itself, with mirrors that have or lack the recommended releases."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import MINOR_VERSIONS
from ansible_collections.quorum.etcd.tests.system.harness import (
    LAB,
    ROOT,
    Cluster,
    MakeCluster,
    Run,
    mirror_checksums,
    role_play,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, ETCD_3_7

pytestmark = pytest.mark.soak

FALLBACK_3_6, FALLBACK_3_7 = (str(MINOR_VERSIONS[line].fallbacks[0]) for line in ("3.6", "3.7"))


def make_mirror(directory: Path, *versions: str) -> list[str]:
    """Return the sources for a mirror on the controller that has only these releases."""
    subprocess.run([LAB / "build-release", *versions], check=True)
    for version in versions:
        (directory / f"v{version}").symlink_to(ROOT / ".cache" / "mirror" / f"v{version}")
    return [f"controller://{directory}"]


def running_versions(cluster: Cluster) -> set[str]:
    return {member.version for member in cluster.state().values()}


def warns_of(run: Run, fallback: str, recommended: str) -> bool:
    return bool(re.search(rf"\[WARNING\].*{fallback} instead of {recommended}", run.output))


def test_a_new_cluster_gets_the_default_release(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, rolled_out=False, etcd_version="")

    run = cluster.site()

    assert running_versions(cluster) == {ETCD_3_7}
    assert not warns_of(run, FALLBACK_3_7, ETCD_3_7)


def test_all_members_fall_back_if_the_mirror_of_one_member_lacks_the_default(
    make_cluster: MakeCluster, tmp_path: Path
) -> None:
    cluster = make_cluster(members=2, rolled_out=False, etcd_version="")
    cluster.members["etcd2"]["etcd_release_sources"] = make_mirror(tmp_path, FALLBACK_3_7)
    cluster.variables["etcd_release_checksums"] = mirror_checksums(FALLBACK_3_7)

    assert warns_of(cluster.site("--check"), FALLBACK_3_7, ETCD_3_7)
    assert warns_of(cluster.site(), FALLBACK_3_7, ETCD_3_7)

    assert running_versions(cluster) == {FALLBACK_3_7}
    assert not cluster.hosts["etcd1"].run(f"ls -d /opt/etcd/{ETCD_3_7} 2>/dev/null || true")
    del cluster.members["etcd2"]["etcd_release_sources"]
    again = cluster.site()
    assert not again.changes
    assert len(again.remote_tasks("etcd1")) == 1


def test_an_upgrade_passes_through_the_fallback(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster(members=1, etcd_version=ETCD_3_5)
    sources = make_mirror(tmp_path, FALLBACK_3_6, ETCD_3_7)
    cluster.variables["etcd_release_checksums"] = mirror_checksums(FALLBACK_3_6)

    run = cluster.site(etcd_version=ETCD_3_7, etcd_release_sources=sources)

    assert warns_of(run, FALLBACK_3_6, ETCD_3_6)
    assert running_versions(cluster) == {ETCD_3_7}


def test_a_new_proxy_falls_back_and_keeps_its_release(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster(members=1, rolled_out=False)
    plays = [role_play("proxy", "etcd", proxy_endpoints=["http://127.0.0.1:12379"])]
    sources = make_mirror(tmp_path, FALLBACK_3_7)
    cluster.variables["proxy_release_checksums"] = mirror_checksums(FALLBACK_3_7)

    run = cluster.play(plays, proxy_release_sources=sources)

    assert warns_of(run, FALLBACK_3_7, ETCD_3_7)
    assert f"/opt/etcd/{FALLBACK_3_7}/etcd gateway" in cluster.hosts["etcd1"].run("pgrep --list-full etcd")
    assert not cluster.play(plays, proxy_release_sources=cluster.variables["etcd_release_sources"]).changes
