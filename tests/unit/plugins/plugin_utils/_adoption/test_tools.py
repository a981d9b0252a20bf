# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test adopting clusters that popular tools have set up.

The generated inventory must be short, and a run with that inventory must keep the effective settings.
"""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import ObservedServer, has_same_content
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import check_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.adoption import (
    find_adoption_obstacles,
    list_adoption_changes,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import Tool, cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.written_inventories import (
    specs_of,
    written,
)


def urls(address: str, scheme: str = "https") -> dict[str, str]:
    return {
        "listen-client-urls": f"{scheme}://{address}:2379,{scheme}://127.0.0.1:2379",
        "advertise-client-urls": f"{scheme}://{address}:2379",
        "listen-peer-urls": f"{scheme}://{address}:2380",
        "initial-advertise-peer-urls": f"{scheme}://{address}:2380",
    }


def kubespray(name: str, address: str) -> dict[str, t.Any]:
    """Return the settings of Kubespray, with Python-style booleans, many defaults, and a certificate per host."""
    host = name.replace("etcd", "node")
    pair = {"cert-file": f"/etc/ssl/etcd/ssl/member-{host}.pem", "key-file": f"/etc/ssl/etcd/ssl/member-{host}-key.pem"}
    return {
        "name": name,
        "data-dir": "/var/lib/etcd",
        **urls(address),
        "initial-cluster-state": "existing",
        "initial-cluster-token": "k8s_etcd",
        "proxy": "off",
        "metrics": "basic",
        "election-timeout": 5000,
        "heartbeat-interval": 250,
        "auto-compaction-retention": 8,
        "snapshot-count": 100000,
        "quota-backend-bytes": 2147483648,
        "max-request-bytes": 1572864,
        "log-level": "info",
        "max-snapshots": 5,
        "max-wals": 5,
        **pair,
        "trusted-ca-file": "/etc/ssl/etcd/ssl/ca.pem",
        "client-cert-auth": "true",
        **{f"peer-{setting}": path for setting, path in pair.items()},
        "peer-trusted-ca-file": "/etc/ssl/etcd/ssl/ca.pem",
        "peer-client-cert-auth": True,
        "experimental-initial-corrupt-check": True,
        "experimental-watch-progress-notify-interval": "5s",
    }


def githubixx(name: str, address: str) -> dict[str, t.Any]:
    """Return the settings of the githubixx role, with empty flags and the same file names on all hosts."""
    return {
        "name": name,
        "data-dir": "/var/lib/etcd",
        "wal-dir": "",
        **urls(address),
        "discovery-srv": "",
        "initial-cluster-state": "new",
        "auto-compaction-retention": "0",
        "snapshot-count": "100000",
        "heartbeat-interval": "100",
        "election-timeout": "1000",
        "max-snapshots": "5",
        "max-wals": "5",
        "quota-backend-bytes": "0",
        "logger": "zap",
        "log-outputs": "systemd/journal",
        "enable-v2": "true",
        "cert-file": "/etc/etcd/cert-etcd-server.pem",
        "key-file": "/etc/etcd/cert-etcd-server-key.pem",
        "trusted-ca-file": "/etc/etcd/ca-etcd.pem",
        "client-cert-auth": "true",
        "peer-cert-file": "/etc/etcd/cert-etcd-peer.pem",
        "peer-key-file": "/etc/etcd/cert-etcd-peer-key.pem",
        "peer-trusted-ca-file": "/etc/etcd/ca-etcd.pem",
        "peer-client-cert-auth": "true",
    }


def autobase(name: str, address: str) -> dict[str, t.Any]:
    """Return the settings of Autobase, which sets few options and has no TLS by default."""
    return {
        "name": name,
        "data-dir": "/var/lib/etcd",
        **urls(address, "http"),
        "initial-cluster-token": "etcd-main",
        "election-timeout": 5000,
        "heartbeat-interval": 1000,
        "initial-election-tick-advance": "false",
        "auto-compaction-retention": 1,
    }


def by_hand(name: str, address: str) -> dict[str, t.Any]:
    """Return the settings of a manual setup with a YAML file, and with custom ports and directories."""
    return {
        "name": name,
        "data-dir": "/srv/etcd",
        "wal-dir": "/wal/etcd",
        "listen-client-urls": "http://0.0.0.0:4001",
        "advertise-client-urls": f"http://{address}:4001",
        "listen-peer-urls": "http://0.0.0.0:7001",
        "initial-advertise-peer-urls": f"http://{address}:7001",
        "quota-backend-bytes": 8 << 30,
    }


def debian(_name: str, _address: str) -> dict[str, t.Any]:
    """Return the settings of Debian's package: a single member on localhost, named after the machine."""
    return {"name": "db1", "data-dir": "/var/lib/etcd/default"}


HEAD = """\
# Made by quorum.etcd.adopt from the running servers. Variables that are not here have their defaults.
---
etcd:
  hosts:
"""

INVENTORIES = {
    "kubespray": """\
    node1: {ansible_host: 192.0.2.11, etcd_name: etcd1}
    node2: {ansible_host: 192.0.2.12, etcd_name: etcd2}
    node3: {ansible_host: 192.0.2.13, etcd_name: etcd3}
  vars:
    etcd_user: root
    etcd_settings:
      auto-compaction-retention: 8
      election-timeout: 5000
      experimental-initial-corrupt-check: true
      experimental-watch-progress-notify-interval: 5s
      heartbeat-interval: 250
      cert-file: "/etc/ssl/etcd/ssl/member-{{ inventory_hostname }}.pem"
      key-file: "/etc/ssl/etcd/ssl/member-{{ inventory_hostname }}-key.pem"
      trusted-ca-file: /etc/ssl/etcd/ssl/ca.pem
      client-cert-auth: true
      peer-cert-file: "/etc/ssl/etcd/ssl/member-{{ inventory_hostname }}.pem"
      peer-key-file: "/etc/ssl/etcd/ssl/member-{{ inventory_hostname }}-key.pem"
      peer-trusted-ca-file: /etc/ssl/etcd/ssl/ca.pem
      peer-client-cert-auth: true
      listen-client-urls: "https://{{ ansible_host }}:2379,https://127.0.0.1:2379"
      advertise-client-urls: "https://{{ ansible_host }}:2379"
      listen-peer-urls: "https://{{ ansible_host }}:2380"
""",
    "githubixx": """\
    etcd1: {etcd_address: 192.0.2.11}
    etcd2: {etcd_address: 192.0.2.12}
    etcd3: {etcd_address: 192.0.2.13}
  vars:
    etcd_settings:
      enable-v2: true
      log-outputs: systemd/journal
      cert-file: /etc/etcd/cert-etcd-server.pem
      key-file: /etc/etcd/cert-etcd-server-key.pem
      trusted-ca-file: /etc/etcd/ca-etcd.pem
      client-cert-auth: true
      peer-cert-file: /etc/etcd/cert-etcd-peer.pem
      peer-key-file: /etc/etcd/cert-etcd-peer-key.pem
      peer-trusted-ca-file: /etc/etcd/ca-etcd.pem
      peer-client-cert-auth: true
      listen-client-urls: "https://{{ etcd_address }}:2379,https://127.0.0.1:2379"
      advertise-client-urls: "https://{{ etcd_address }}:2379"
      listen-peer-urls: "https://{{ etcd_address }}:2380"
""",
    "autobase": """\
    db1: {ansible_host: 192.0.2.11}
    db2: {ansible_host: 192.0.2.12}
    db3: {ansible_host: 192.0.2.13}
  vars:
    # The unit also has IOSchedulingClass=realtime, Nice=-20, for which there is no variable. To keep them,
    # use a drop-in: systemctl edit etcd
    etcd_settings:
      auto-compaction-retention: 1
      election-timeout: 5000
      heartbeat-interval: 1000
      initial-election-tick-advance: false
""",
    "debian": """\
    db1: {etcd_address: localhost}
  vars:
    etcd_listen_address: 127.0.0.1
    etcd_install: package
    etcd_data_dir: /var/lib/etcd/default
""",
    "by hand": """\
    etcd1:
    etcd2:
    etcd3:
  vars:
    etcd_listen_address: 0.0.0.0
    etcd_client_port: 4001
    etcd_peer_port: 7001
    etcd_service: etcd-main
    etcd_data_dir: /srv/etcd
    etcd_settings:
      quota-backend-bytes: 8589934592
      wal-dir: /wal/etcd
""",
}


def connected(servers: t.Sequence[ObservedServer]) -> list[ObservedServer]:
    """Return the servers with ``ansible_host`` set to their default addresses."""
    return [
        dataclasses.replace(server, connection={"ansible_host": server.observed.system.default_address})
        for server in servers
    ]


PRIORITIES = "[Service]\nIOSchedulingClass=realtime\nNice=-20\n"

CLUSTERS = {
    "kubespray": connected(
        cluster(Tool(kubespray, owner="root"), "node1", "node2", "node3", names=["etcd1", "etcd2", "etcd3"])
    ),
    "githubixx": cluster(Tool(githubixx), "etcd1", "etcd2", "etcd3"),
    "autobase": connected(
        cluster(
            Tool(autobase, version="3.6.16", unit="[Service]\nIOSchedulingClass=realtime\nNice=-20\n"),
            "db1",
            "db2",
            "db3",
        )
    ),
    "debian": cluster(
        Tool(debian, version="3.4.23", program="/usr/bin/etcd", unit="[Service]\nLimitNOFILE=65536\n"), "db1"
    ),
    "by hand": cluster(Tool(by_hand, service="etcd-main"), "etcd1", "etcd2", "etcd3"),
}


@pytest.mark.parametrize("tool", CLUSTERS)
def test_a_run_changes_nothing_in_effect(tool: str) -> None:
    servers = CLUSTERS[tool]
    specs = specs_of(written(servers), servers)
    assert [str(error) for error in check_cluster(specs)] == []
    for server, spec in zip(servers, specs):
        desired = desired_member(spec)
        named = ["IOSchedulingClass", "Nice"] if tool == "autobase" else []
        assert [change.key for change in list_adoption_changes(desired, server.observed)] == named
        assert list(find_adoption_obstacles(desired, server.member, server.observed, None)) == []


@pytest.mark.parametrize("tool", CLUSTERS)
def test_the_inventory_is_short(tool: str) -> None:
    assert written(CLUSTERS[tool]) == HEAD + INVENTORIES[tool]


@pytest.mark.parametrize("tool", CLUSTERS)
def test_the_inventory_stays_the_same_once_the_cluster_is_adopted(tool: str) -> None:
    """Whoever has lost the inventory gets it back."""
    servers = CLUSTERS[tool]
    text = written(servers)
    adopted = []
    for server, spec in zip(servers, specs_of(text, servers)):
        process = server.observed.process
        assert process is not None
        process = dataclasses.replace(process, environment=desired_member(spec).environment)
        adopted.append(dataclasses.replace(server, observed=dataclasses.replace(server.observed, process=process)))
    assert has_same_content(written(adopted), text)
