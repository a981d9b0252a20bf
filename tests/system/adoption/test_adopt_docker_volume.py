# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An etcd that listens only locally, with its data in a Docker volume, is adopted without changes."""

from __future__ import annotations

import subprocess

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    ROOT,
    Cluster,
    Host,
    KillPoint,
    MakeCluster,
    eventually,
    kill_at,
)
from ansible_collections.quorum.etcd.tests.system.steps import STORAGE
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

pytestmark = pytest.mark.soak

VERSION = ETCD_3_5
IMAGE = "registry.example/etcd:v" + VERSION
RUN = f"""docker run --detach --restart=always --name=kv --publish=127.0.0.1:2379:2379 --volume=kv-data:/data \\
  --memory=512m --entrypoint=/usr/local/bin/etcd {IMAGE} --name=etcd1 --data-dir=/data \\
  --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://127.0.0.1:2379 \\
  --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://127.0.0.1:2380 \\
  --initial-cluster=etcd1=http://127.0.0.1:2380
"""
READ = 'curl --silent --fail http://127.0.0.1:2379/v3/kv/range --data \'{"key": "Y29sb3I="}\''
WRITE = 'curl --silent --fail http://127.0.0.1:2379/v3/kv/put --data \'{"key": "Y29sb3I=", "value": "cmVk"}\''


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(members=1, rolled_out=False)
    host = made.hosts["etcd1"]
    archive = ROOT / ".cache/mirror/volume.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, IMAGE], check=True)
    host.write("/etc/containers/storage.conf", STORAGE)
    url = f"{made.variables['etcd_release_sources'][0]}/volume.tar"
    host.run(f"{APT} docker.io >/dev/null && curl --silent {url} | docker load && {RUN}")
    archive.unlink()
    host.run(f"until {WRITE}; do sleep 0.1; done")
    return made


def listeners(host: Host) -> set[str]:
    """Return the addresses at which a host listens on etcd's ports."""
    lines = host.run("ss --listening --tcp --numeric --no-header").splitlines()
    return {place for line in lines for place in line.split() if place.endswith((":2379", ":2380"))}


def test_an_adopted_server_stays_local_and_its_data_leaves_the_volume(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    assert listeners(host) == {"127.0.0.1:2379"}
    path = cluster.directory / "adopted.yml"
    cluster.play("quorum.etcd.adopt", etcd_inventory_file=str(path))
    group = yaml.safe_load(path.read_text())["etcd"]
    del cluster.variables["etcd_version"]
    cluster.variables.update(group["vars"])
    cluster.members["etcd1"].update(group["hosts"]["etcd1"] or {})
    kill_at(cluster, KillPoint("its container is stopped", test="! pidof etcd >/dev/null", modules=True))
    assert "moves /var/lib/docker/volumes/kv-data/_data" in cluster.site().output
    assert listeners(host) == {"127.0.0.1:2379", "127.0.0.1:2380"}
    assert "kv-data" in host.run("docker rm kv && docker volume prune --force"), "the engine deletes what nothing uses"
    host.run("systemctl restart etcd && kill $(pidof etcd)")
    eventually(lambda: "cmVk" in host.run(READ, check=False), "it starts again after a signal")
    assert not cluster.site().changes
