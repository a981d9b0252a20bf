# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adopt a manually configured cluster whose members all differ, while a client writes.

``test_adopt.py`` covers clusters that common tools have set up.
"""

from __future__ import annotations

import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import (
    BAD_SETTINGS,
    Cluster,
    Host,
    MakeCluster,
    Writer,
    restarted,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6

PLACE = "/opt/by-hand"
UNIT = "[Unit]\nDescription=etcd\n[Service]\nType=notify\nUser=etcd\n{}\n[Install]\nWantedBy=multi-user.target\n"
UNITS = ("/etc/systemd/system/etcd.service", "/etc/systemd/system/etcd.service", "/usr/lib/systemd/system/etcd.service")
QUOTA = 4294967296


def set_up(host: Host, flags: t.Mapping[str, t.Any], way: int) -> None:
    """Configure etcd with flags (``way`` 0), a configuration file (1) or environment variables (2)."""
    lines = "".join(f'ETCD_{flag.upper().replace("-", "_")}="{value}"\n' for flag, value in flags.items())
    host.write("/etc/default/etcd", lines if way == 2 else "")
    host.write(f"{PLACE}/etcd.yml", yaml.safe_dump(dict(flags)))
    start = f"ExecStart={PLACE}/etcd"
    ways = (
        start + "".join(f" --{flag}={value}" for flag, value in flags.items()),
        f"{start} --config-file {PLACE}/etcd.yml",
        f"EnvironmentFile=/etc/default/etcd\n{start}",
    )
    host.write(UNITS[way], UNIT.format(ways[way]))


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster, *, is_soak: bool) -> Cluster:
    made = make_cluster(spares=1 if is_soak else 0, rolled_out=False)
    hosts = [made.hosts[name] for name in made.members]
    archive = (
        made.variables["etcd_release_sources"][0] + f"/v{EARLIER_ETCD_3_6}/etcd-v{EARLIER_ETCD_3_6}-linux-amd64.tar.gz"
    )
    peers = ",".join(f"{host.name}=http://{host.address}:2380" for host in hosts)
    for way, host in enumerate(hosts):
        flags = {
            "name": host.name,
            "data-dir": "/var/lib/etcd",
            "listen-client-urls": f"http://{host.address}:2379,http://127.0.0.1:2379",
            "advertise-client-urls": f"http://{host.address}:2379",
            "listen-peer-urls": f"http://{host.address}:2380",
            "initial-advertise-peer-urls": f"http://{host.address}:2380",
            "initial-cluster": peers,
            "initial-cluster-token": "by-hand",
            "quota-backend-bytes": QUOTA,
        }
        host.run(
            f"set -e; useradd --system etcd; mkdir -p {PLACE}; install -d -o etcd -m 0700 /var/lib/etcd;"
            f" curl --silent --fail {archive} | tar -xz --strip-components=1 -C {PLACE}"
        )
        set_up(host, flags, way)
    starts = [host.start("systemctl enable --now etcd") for host in hosts]
    assert [start.wait() for start in starts] == [0, 0, 0]
    return made


def test_adopt_writes_an_inventory_with_the_settings_of_the_members(cluster: Cluster) -> None:
    common = {name: cluster.variables[name] for name in ("etcd_release_sources", "etcd_version")}
    run = cluster.play("quorum.etcd.adopt")
    (changed,) = run.changes
    assert not run.remote_tasks(changed.host)[1:], "it observes each host once"
    cluster.inventory = yaml.safe_load(changed.result["inventory"])
    assert cluster.variables == {"etcd_settings": {"quota-backend-bytes": QUOTA}}
    cluster.variables.update(common)


def test_the_members_are_adopted_with_their_settings_after_a_refusal_and_a_rollback(
    cluster: Cluster, writer: Writer
) -> None:
    before = cluster.servers()
    units = {host: cluster.hosts[host].run("systemctl cat etcd; ls /etc/etcd 2>/dev/null || true") for host in before}
    refused = cluster.site(fails=True, etcd_name="{{ inventory_hostname ~ '-new' }}")
    assert "[adoption-differs]" in refused.messages
    assert "etcd_name" in refused.messages
    assert cluster.servers() == before

    failed = cluster.site(fails=True, etcd_settings=BAD_SETTINGS)
    assert failed.rolled_back
    after = cluster.servers()
    assert restarted(before, after) == failed.failed_on
    assert {host: server.executable for host, server in after.items()} == dict.fromkeys(before, f"{PLACE}/etcd")
    assert {
        host: cluster.hosts[host].run("systemctl cat etcd; ls /etc/etcd 2>/dev/null || true") for host in before
    } == units, "each runs by the unit that it had"

    run = cluster.site()
    assert "will be adopted" in run.output
    assert "ETCD_QUOTA_BACKEND_BYTES" not in run.output, "what it had is no change"
    for host, server in cluster.servers().items():
        assert server.executable == f"/opt/etcd/{ETCD_3_6}/etcd"
        assert server.environment["ETCD_QUOTA_BACKEND_BYTES"] == str(QUOTA)
        assert cluster.state()[host].healthy
    assert not cluster.site().changes


@pytest.mark.soak
def test_unadopt_can_leave_out_a_member_that_has_joined_since(cluster: Cluster, writer: Writer) -> None:
    cluster.add("etcd4")
    cluster.site()
    before = cluster.servers()
    refused = cluster.play("quorum.etcd.unadopt", fails=True)
    assert "[previous-unit-missing]" in refused.messages
    assert "REFUSED" in refused.output
    assert cluster.servers() == before

    cluster.play("quorum.etcd.unadopt", "--limit=!etcd4")
    after = cluster.servers()
    assert after.pop("etcd4") == before["etcd4"]
    assert {server.executable for server in after.values()} == {f"{PLACE}/etcd"}

    cluster.site(etcd_remove_members=["etcd4"])
    del cluster.members["etcd4"]


def test_unadopt_returns_the_members_to_their_previous_units(cluster: Cluster) -> None:
    cluster.etcdctl("put color green")

    cluster.play("quorum.etcd.unadopt")
    cluster.is_rolled_out = False

    after = cluster.servers()
    assert {server.executable for server in after.values()} == {f"{PLACE}/etcd"}
    for host in map(cluster.host, cluster.members):
        assert host.run(f"{PLACE}/etcdctl --command-timeout=60s get color --print-value-only") == "green\n"
