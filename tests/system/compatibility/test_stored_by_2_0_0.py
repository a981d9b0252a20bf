# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what release 2.0.0 has begun to store: daily snapshots, snapshots of upgrades, revocations and host tool 11."""

from __future__ import annotations

import base64
import subprocess
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.installer import VERSION
from ansible_collections.quorum.etcd.tests.system.compatibility.hand_over import create, hand_over
from ansible_collections.quorum.etcd.tests.system.harness import APT, LAB, ROOT, Cluster, Host, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.system.steps import CONTAINERS, STORAGE
from ansible_collections.quorum.etcd.tests.system.stored_snapshots import (
    SHORTEST_RETENTION,
    list_snapshots,
    wait_until_older_than_retention,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, ETCD_3_7
from ansible_collections.quorum.etcd.tests.tools.released import checkout

pytestmark = pytest.mark.soak

RELEASE_2_0_0, ITS_HOST_TOOL = "ad76feef", 11
DAILY = "*-default.db"
FIRST_SNAPSHOT_SECONDS = 300


def play_with_release(cluster: Cluster, playbook: str | t.Sequence[t.Any], **variables: t.Any) -> t.Mapping[str, t.Any]:
    """Run a playbook with release 2.0.0, and return the result of its last task."""
    cluster.collections = checkout(RELEASE_2_0_0)
    run = cluster.play(playbook, **variables)
    cluster.collections = ROOT / ".cache"
    return run.results[-1].result


def wait_for_daily_snapshot(host: Host) -> str:
    (path,) = eventually(lambda: list_snapshots(host, DAILY), "the first snapshot", within=FIRST_SNAPSHOT_SECONDS)
    return path


def read_host_tool_version(host: Host) -> int:
    return int(host.run("python3 -m zipfile -e /opt/etcd/quorum-etcd.pyz /run/tool; cat /run/tool/VERSION"))


def read_color(cluster: Cluster) -> str:
    return base64.b64decode(cluster.etcdctl("get color")[0]["kvs"][0]["value"]).decode()


def issue_certificate(cluster: Cluster, name: str) -> str:
    """Give an application on etcd1 a certificate with release 2.0.0, and return its serial number."""
    task = {"quorum.etcd.client_certificate": {"authority": "{{ etcd_tls_dir }}", "path": f"/etc/{name}"}}
    return str(
        play_with_release(cluster, [{"hosts": "etcd1", "gather_facts": False, "tasks": [task]}])["serial_number"]
    )


def can_write(host: Host, name: str) -> bool:
    files = f"--cacert=/etc/{name}/ca.crt --cert=/etc/{name}/client.crt --key=/etc/{name}/client.key"
    etcdctl = f"/etc/etcd/release/etcdctl --endpoints=https://{host.address}:2379 --command-timeout=5s {files}"
    return host.run(f"{etcdctl} put /own x", check=False) == "OK\n"


def use_containers(cluster: Cluster, engine: str, versions: t.Iterable[str]) -> None:
    """Run the member on etcd1 in a container, from image archives on its host."""
    host = cluster.hosts["etcd1"]
    if engine == "podman":
        host.write("/etc/containers/storage.conf", STORAGE)
        host.write("/etc/containers/containers.conf", CONTAINERS)
        host.run(f"{APT} runc")
    for version in versions:
        archive = ROOT / ".cache" / "mirror" / f"{host.lab}.tar"
        subprocess.run([LAB / "image", "save", version, archive, f"localhost/etcd:v{version}"], check=True)
        try:
            url = f"{cluster.variables['etcd_release_sources'][0]}/{archive.name}"
            host.run(f"curl --silent --fail --output /srv/etcd-{version}.tar {url}")
        finally:
            archive.unlink()
    cluster.members["etcd1"]["etcd_deployment"] = engine
    cluster.variables.update(
        etcd_container_engine_install=True,
        etcd_image="localhost/etcd:v{{ etcd_version }}",
        etcd_image_sources=["file:///srv/etcd-{{ etcd_version }}.tar"],
    )


def test_daily_snapshots_snapshots_of_upgrades_and_revocations_are_taken_over(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, rolled_out=False, etcd_tls=True)
    host = cluster.hosts["etcd1"]
    create(cluster, RELEASE_2_0_0, etcd_version=ETCD_3_5)
    wait_for_daily_snapshot(host)
    serial_number = issue_certificate(cluster, "revoked")
    issue_certificate(cluster, "valid")
    cluster.etcdctl("put color green")
    cluster.variables["etcd_version"] = ETCD_3_6
    play_with_release(cluster, "quorum.etcd.site", etcd_revoked_certificates=[serial_number], etcd_allow_downtime=True)
    (before_upgrade,) = set(list_snapshots(host)) - set(list_snapshots(host, DAILY))
    cluster.etcdctl("put color yellow")
    host.run("systemctl start etcd-backup")
    stored = list_snapshots(host)
    assert (len(stored), read_host_tool_version(host)) == (3, ITS_HOST_TOOL)

    hand_over(cluster)

    assert (list_snapshots(host), read_host_tool_version(host)) == (stored, VERSION)
    assert (can_write(host, "revoked"), can_write(host, "valid")) == (False, True)
    cluster.etcdctl("put color red")
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert read_color(cluster) == "yellow"
    copy = cluster.directory / "before-upgrade.db"
    copy.write_bytes(base64.b64decode(host.run(f"base64 {before_upgrade}")))
    cluster.play("quorum.etcd.restore", etcd_restore=str(copy), etcd_allow_data_loss=True)
    assert read_color(cluster) == "green"
    assert (can_write(host, "revoked"), can_write(host, "valid")) == (False, True)

    # Only the name shows an origin, and the daily snapshots belong to the cluster that the restores have replaced.
    destroyed = cluster.play("quorum.etcd.destroy", etcd_destroy="etcd", etcd_destroy_data=True)
    assert list_snapshots(host) == [before_upgrade]
    assert before_upgrade.rpartition("/")[2] in destroyed.output


@pytest.mark.parametrize("engine", ["docker", "podman"])
def test_a_container_of_the_release_expires_the_snapshot_of_its_next_upgrade(
    make_cluster: MakeCluster, engine: str
) -> None:
    cluster = make_cluster(1, rolled_out=False, etcd_backup_keep=SHORTEST_RETENTION)
    host = cluster.hosts["etcd1"]
    use_containers(cluster, engine, (ETCD_3_6, ETCD_3_7))
    create(cluster, RELEASE_2_0_0, etcd_version=ETCD_3_6)
    wait_for_daily_snapshot(host)
    hand_over(cluster)

    cluster.variables["etcd_version"] = ETCD_3_7
    cluster.site()
    (record,) = list_snapshots(host, "*-before-3.7.db.completed")
    wait_until_older_than_retention(host, record)
    host.run("systemctl start etcd-backup")
    assert list_snapshots(host, "*-before-*") == []

    assert list_snapshots(host, DAILY)
    cluster.play("quorum.etcd.destroy", etcd_destroy="etcd", etcd_destroy_data=True)
    assert list_snapshots(host, "*.db*") == []
