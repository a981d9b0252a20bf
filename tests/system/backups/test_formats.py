# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores from backups in other formats."""

from __future__ import annotations

import base64
import gzip
import subprocess
import zipfile
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster

RESTORE = "quorum.etcd.restore"


def value_of(cluster: Cluster, key: str, host: str = "") -> str:
    entries = cluster.etcdctl(f"get {key} --consistency=s", host=host)[0].get("kvs", ())
    return "".join(base64.b64decode(entry["value"]).decode() for entry in entries)


@pytest.mark.soak
def test_a_data_directory_comes_back_with_its_wal(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster()
    host, data, archive = cluster.hosts["etcd1"], tmp_path / "data", tmp_path / "backup"
    cluster.etcdctl("put color green")
    host.run("systemctl stop etcd && cp /var/lib/etcd/member/snap/db /root/db && systemctl start etcd")
    cluster.check()
    cluster.etcdctl("put late write")
    packed = host.run(
        "systemctl stop etcd && cp -r /var/lib/etcd /root/copy && systemctl start etcd && "
        "cp /root/db /root/copy/member/snap/db && tar -C /root/copy -cz member | base64"
    )
    archive.write_bytes(base64.b64decode(packed))
    data.mkdir()
    subprocess.run(["tar", "-C", str(data), "-xf", str(archive)], check=True)
    cluster.check()
    cluster.etcdctl("del late", "del color")

    with zipfile.ZipFile(tmp_path / "zipped", "w") as zipped:
        zipped.writestr("etcd/db.gz", gzip.compress((data / "member/snap/db").read_bytes()))
    assert "color" in cluster.play("quorum.etcd.usage", etcd_usage_snapshot=str(tmp_path / "zipped")).output
    cluster.play(RESTORE, etcd_restore=str(tmp_path / "zipped"), etcd_restore_keys="color,late")
    assert (value_of(cluster, "color"), value_of(cluster, "late")) == ("green", "")

    before = {name: server.pid for name, server in cluster.servers().items()}
    (tmp_path / "cut").write_bytes(archive.read_bytes()[:-100])
    failed = cluster.play(RESTORE, fails=True, etcd_restore=str(tmp_path / "cut"), etcd_allow_data_loss=True)
    assert str(tmp_path / "cut") in failed.messages
    assert "ansible-tmp" not in failed.output
    cluster.play(RESTORE, "--check", etcd_restore=str(archive))
    assert {name: server.pid for name, server in cluster.servers().items()} == before
    assert {cluster.host(name).run("ls -A /var/lib | grep etcd").strip() for name in cluster.members} == {"etcd"}

    cluster.play(RESTORE, etcd_restore=str(data), etcd_allow_data_loss=True)
    assert {value_of(cluster, "late", name) for name in cluster.members} == {"write"}
