# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test hosts on which the service user or another user can modify files that root relies on."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, eventually, restarted

_OWNERS = "find /etc/etcd /opt/etcd ! -user root"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(1, etcd_allow_downtime=True)


def test_the_configuration_is_taken_over_without_a_restart(cluster: Cluster) -> None:
    host, before = cluster.host("etcd1"), cluster.servers()
    host.run("chown -hR etcd: /etc/etcd && chown etcd: /opt/etcd /opt/etcd/*/ && chmod 700 /etc/etcd")
    assert re.search(r"/etc/etcd: .*etcd → .*root", cluster.site("--check").output)
    assert "/etc/etcd/etcd.env" in host.run(_OWNERS)
    host.run("chown daemon /opt")
    assert "[path-untrusted]" in cluster.site(fails=True).messages
    host.run("chown root /opt")
    cluster.site()
    assert not host.run(_OWNERS)
    assert not restarted(before, cluster.servers())
    assert not cluster.site().changes
    host.run("systemctl restart etcd")


@pytest.mark.soak
def test_only_site_refuses_a_backup_directory_inside_the_data_directory(cluster: Cluster) -> None:
    nested: dict[str, t.Any] = {"etcd_backup_dir": "/var/lib/etcd/backups", "etcd_backup_every": "1h"}
    refused = cluster.site(fails=True, **nested)
    assert "[path-untrusted]" in refused.messages
    assert "etcd_backup_dir" in refused.messages
    assert "chown" not in refused.output
    assert not refused.changes

    cluster.etcdctl("put kept 1")
    copies = str(cluster.directory / "copies")
    cluster.play("quorum.etcd.backup", etcd_backup_fetch_dir=copies)
    cluster.play("quorum.etcd.status", **nested)
    (snapshot,) = Path(copies).rglob("*.db")
    cluster.play("quorum.etcd.restore", etcd_restore=str(snapshot), etcd_allow_data_loss=True, **nested)
    assert cluster.etcdctl("get kept")[0]["count"] == 1
    cluster.play("quorum.etcd.destroy", etcd_destroy="etcd", etcd_destroy_data=True, **nested)
    assert "[path-untrusted]" in cluster.site(fails=True, **nested).messages
    cluster.site()


@pytest.mark.soak
def test_a_changeable_release_is_installed_again(cluster: Cluster) -> None:
    host = cluster.host("etcd1")
    host.run("echo changed > /etc/etcd/release/etcdutl && chown -R etcd: /opt/etcd")
    assert "installed again" in cluster.site().output
    assert "etcdutl version" in host.run("/etc/etcd/release/etcdutl version")
    assert not host.run(f"{_OWNERS} -name 'etcd*'")
    assert not cluster.site().changes


@pytest.mark.soak
def test_a_move_of_the_wal_follows_no_link_and_waits_for_no_other_user(cluster: Cluster) -> None:
    host, drop_in = cluster.host("etcd1"), "/etc/systemd/system/etcd.service.d/link.conf"
    host.run("mkdir -m 700 /srv/private && touch /srv/private/marker")
    link = "cd /var/lib/etcd/member && mv wal wal.old && ln -s /srv/private wal"
    host.write(drop_in, f"[Service]\nExecStartPre=-/bin/sh -c '{link}'\n")
    host.run("chmod 755 /etc/etcd")  # the first test has closed the directory to other users
    host.run("systemctl daemon-reload && systemd-run --unit=holder --uid=nobody flock /etc/etcd sleep infinity")
    eventually(lambda: host.run("flock --nonblock /etc/etcd true || echo held"), "the user nobody has no lock")
    cluster.site(etcd_settings={"wal-dir": "/srv/etcd/wal"})
    host.run("test -e /srv/private/marker && test -L /var/lib/etcd/member/wal && ls /srv/etcd/wal/*.wal")
    host.run(f"systemctl stop holder && rm -r {drop_in} /var/lib/etcd/member/wal* && systemctl daemon-reload")
    cluster.site()


@pytest.mark.soak
def test_destroy_follows_no_link_of_the_service_user(cluster: Cluster) -> None:
    host = cluster.host("etcd1")
    cluster.site(etcd_data_dir="/srv/member/data")
    assert host.run("stat -c %U /srv/member").strip() == "root"
    host.run("mkdir -m 700 /srv/other /srv/other/member && mv /srv/member/data /srv/member/renamed")
    host.run("ln -s /srv/other /srv/member/data && chown -h etcd /srv/member/data && systemctl stop etcd")
    variables = {"etcd_data_dir": "/srv/member/data", "etcd_destroy": "etcd", "etcd_destroy_data": True}
    assert "/srv/member/data" in cluster.play("quorum.etcd.destroy", fails=True, **variables).messages
    host.run("test -d /srv/other/member && rm /srv/member/data && mv /srv/member/renamed /srv/member/data")
    cluster.site()


@pytest.mark.soak
def test_a_server_that_owns_its_binary_and_configuration_is_adopted_and_returns(cluster: Cluster) -> None:
    host = cluster.host("etcd1")
    host.run("cp -rL /etc/etcd/release /opt/own && rm /opt/own/release.json")
    cluster.play("quorum.etcd.destroy", etcd_destroy="etcd", etcd_destroy_data=True)
    client, peer = f"http://{host.address}:2379", f"http://{host.address}:2380"
    settings = {
        "name": "etcd1",
        "data-dir": "/var/lib/etcd",
        "listen-client-urls": f"{client},http://127.0.0.1:2379",
        "advertise-client-urls": client,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
        "initial-cluster": f"etcd1={peer}",
    }
    host.write("/etc/etcd/own.yml", json.dumps(settings))
    unit = "[Service]\nType=notify\nUser=etcd\nExecStart=/opt/own/etcd --config-file /etc/etcd/own.yml\n"
    host.write("/etc/systemd/system/etcd.service", f"{unit}[Install]\nWantedBy=multi-user.target\n")
    host.run("install -d -m 700 /var/lib/etcd && chown -R etcd: /etc/etcd /opt/own /var/lib/etcd")
    host.run("chmod -R go= /etc/etcd /opt/own && systemctl daemon-reload && systemctl enable --now etcd")
    existing: dict[str, t.Any] = {"etcd_install": "existing", "etcd_release_path": "/opt/own"}
    assert "/opt/own/etcd: " in cluster.site(**existing).output
    assert host.run("stat -c %U /etc/etcd /opt/own/etcd /etc/etcd/own.yml").split() == ["root", "root", "etcd"]
    cluster.play("quorum.etcd.unadopt", **existing)
    assert "own.yml" in host.run("systemctl is-active etcd && systemctl cat etcd")
    cluster.site()
