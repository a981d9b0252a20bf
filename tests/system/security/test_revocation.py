# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Revoke the certificates of applications and end a CA rotation, while etcdctl holds watches."""

from __future__ import annotations

import contextlib
import itertools
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    Cluster,
    Host,
    MakeCluster,
    Run,
    eventually,
    restarted,
    role_play,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, ETCD_3_7

pytestmark = pytest.mark.soak

_NUMBERS = itertools.count()


class Application:
    """A certificate on the first member's host, and the clients that use it."""

    def __init__(self, cluster: Cluster, name: str, port: int = 2379) -> None:
        self.cluster, self.name, self.host = cluster, name, cluster.hosts["etcd1"]
        self.port = port
        self.serial_number = ""

    def issue(self, *, fails: bool = False, **options: t.Any) -> Application:
        task = {"authority": "{{ etcd_tls_dir }}", "path": f"/etc/{self.name}", **options}
        play = {"hosts": "etcd1", "gather_facts": False, "tasks": [{"quorum.etcd.client_certificate": task}]}
        self.serial_number = (
            self.cluster.play([play], fails=fails).results[-1].result.get("serial_number", self.serial_number)
        )
        return self

    def _etcdctl(self, server: Host) -> str:
        files = f"--cacert=/etc/{self.name}/ca.crt --cert=/etc/{self.name}/client.crt --key=/etc/{self.name}/client.key"
        return f"/etc/etcd/release/etcdctl --endpoints=https://{server.address}:{self.port} {files}"

    def can_write(self, server: Host) -> bool:
        return self.host.run(f"{self._etcdctl(server)} --command-timeout=3s put /own x", check=False) == "OK\n"

    @contextlib.contextmanager
    def watching(self, servers: t.Sequence[Host]) -> t.Iterator[None]:
        """Hold a watch at each server. Like an application, the client starts again if its watch fails."""
        for server in servers:
            unit = f"{self.name}-{server.name}"
            properties = f"-p StandardOutput=append:/root/{unit} -p Restart=always -p RestartSec=2 -p StartLimitBurst=0"
            self.host.run(f"systemd-run --collect --unit={unit} {properties} {self._etcdctl(server)} watch /key")
        try:
            self.wait_until_receiving(servers)
            yield
        finally:
            self.host.run(f"systemctl stop '{self.name}-*'; rm /root/{self.name}-*")

    def count_receivers(self, value: str) -> int:
        return len(self.host.run(f"grep -lx {value} /root/{self.name}-*", check=False).split())

    def wait_until_receiving(self, servers: t.Sequence[Host]) -> list[str]:
        """Write values until the watches at all servers have received a value, and return all written values."""
        values = []

        def write_and_check() -> bool:
            values.append(f"value-{next(_NUMBERS)}")
            self.cluster.etcdctl(f"put /key {values[-1]}")
            return self.count_receivers(values[-1]) == len(servers)

        eventually(write_and_check, f"the watches of {self.name} receive values")
        return values


def revoke_while_watching(
    leaves: Application, stays: Application, servers: t.Sequence[Host], **variables: t.Any
) -> Run:
    """Revoke a certificate, and check that only its holder loses access."""
    with leaves.watching(servers), stays.watching(servers):
        run = leaves.cluster.site(etcd_revoked_certificates=[leaves.serial_number], **variables)
        assert not any(map(leaves.count_receivers, stays.wait_until_receiving(servers)))
    assert not any(map(leaves.can_write, servers))
    assert all(map(stays.can_write, servers))
    return run


@pytest.mark.parametrize("version", [ETCD_3_5, ETCD_3_6, ETCD_3_7])
def test_a_revoked_certificate_receives_nothing_after_the_run(make_cluster: MakeCluster, version: str) -> None:
    cluster = make_cluster(etcd_version=version, etcd_tls=True)
    first, second, stays = (Application(cluster, name).issue() for name in ("first", "second", "stays"))
    servers = list(cluster.hosts.values())
    for leaves in (first, second):  # only the first revocation changes a setting
        before = cluster.servers()
        revoke_while_watching(leaves, stays, servers)
        assert len(restarted(before, cluster.servers())) == 3
    assert not first.can_write(servers[0]), "the second run has dropped its line"
    again = cluster.site()
    assert not again.changes
    assert [len(again.remote_tasks(host)) for host in cluster.members] == [1, 1, 1]


def test_a_grpc_proxy_rejects_a_revoked_certificate(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=2, spares=1, rolled_out=False, etcd_tls=True)
    registry = {"ansible_host": cluster.hosts["etcd3"].address}
    variables = {**cluster.variables, "etcd_cluster_name": "registry", "etcd_tls": False}
    cluster.inventory["etcd_discovery"] = {"hosts": {"registry": registry}, "vars": variables}
    cluster.variables.update(etcd_bootstrap="discovery", etcd_discovery_size=1, etcd_proxy_kind="grpc-proxy")
    cluster.site()
    first, second, stays = (Application(cluster, name).issue() for name in ("first", "second", "stays"))
    proxy = [cluster.hosts["etcd2"]]
    for leaves in (first, second):
        before = cluster.hosts["etcd1"].server()
        assert "[watches-open]" not in revoke_while_watching(leaves, stays, proxy).output
        assert cluster.hosts["etcd1"].server() != before

    # An interrupted run has installed the list, but has not restarted the proxy.
    cluster.site("--limit=etcd1", etcd_revoked_certificates=[stays.serial_number])
    content = cluster.hosts["etcd1"].run("base64 -w0 /etc/etcd/tls/quorum-revoked.crl")
    proxy[0].run(f"echo {content} | base64 -d > /etc/etcd/tls/quorum-revoked.crl")
    assert stays.can_write(proxy[0])
    assert "[watches-open]" in cluster.play("quorum.etcd.status", fails=None).output
    cluster.site()
    assert not stays.can_write(proxy[0])
    assert "[watches-open]" not in cluster.play("quorum.etcd.status", fails=None).output


def test_a_revocation_outlasts_an_upgrade_a_lost_file_a_new_member_and_a_restore(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, spares=1, etcd_version=ETCD_3_5, etcd_tls=True, etcd_allow_downtime=True)
    cluster.variables["etcd_backup_fetch_dir"] = str(cluster.directory / "backups")
    leaves, stays = (Application(cluster, name).issue() for name in ("leaves", "stays"))

    def check(member: str) -> None:
        assert (leaves.can_write(cluster.hosts[member]), stays.can_write(cluster.hosts[member])) == (False, True)

    cluster.site("--check", etcd_revoked_certificates=[leaves.serial_number])
    assert leaves.can_write(cluster.hosts["etcd1"])
    cluster.site(etcd_revoked_certificates=[leaves.serial_number])
    cluster.variables["etcd_version"] = ETCD_3_6
    cluster.site()
    check("etcd1")
    cluster.hosts["etcd1"].run("rm /etc/etcd/tls/quorum-revoked.crl")
    cluster.site()
    check("etcd1")
    cluster.add("etcd2")
    cluster.site()
    check("etcd2")
    cluster.play("quorum.etcd.backup")
    cluster.reset()
    cluster.play("quorum.etcd.restore", etcd_restore="latest")
    check("etcd2")
    leaves.issue(fails=True).issue(replace_revoked=True)
    assert leaves.can_write(cluster.hosts["etcd2"])


def test_the_last_step_of_a_rotation_is_refused_and_then_names_the_rejected_client(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, etcd_tls=True)
    forgotten, host = Application(cluster, "forgotten").issue(), cluster.hosts["etcd1"]
    assert forgotten.serial_number in cluster.play("quorum.etcd.status").output
    cluster.site(etcd_tls_new_authority=True)
    Path(cluster.variables["etcd_tls_dir"], "previous-ca.crt").unlink()
    refused = cluster.site(fails=True)
    assert "[application-would-be-locked-out]" in refused.messages
    assert not refused.changes
    with forgotten.watching([host]):
        summary = cluster.site(etcd_allow_lockout=True).output.partition("summary of cluster")[2]
    assert f"clients at {host.address}" in " ".join(summary.split())
    assert not cluster.site().changes


def test_a_proxy_in_the_users_own_play_is_named_until_it_has_the_list(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, etcd_tls=True, etcd_allow_downtime=True)
    host = cluster.hosts["etcd1"]
    first, second, stays = (Application(cluster, name, port=23790).issue() for name in ("first", "second", "stays"))
    settings = {
        "proxy_kind": "grpc-proxy",
        "proxy_endpoints": [f"https://{host.address}:2379"],
        "proxy_listen_address": host.address,
        "proxy_port": 23790,
        "proxy_install": "existing",
        "proxy_release_path": "/etc/etcd/release",
        "proxy_ca_path": "/etc/stays/ca.crt",
        "proxy_client_cert": "/etc/stays/client.crt",
        "proxy_client_key": "/etc/stays/client.key",
        "proxy_server_cert": "/etc/etcd/tls/server.crt",
        "proxy_server_key": "/etc/etcd/tls/server.key",
        "proxy_server_ca_path": "/etc/stays/ca.crt",
    }

    def run_proxy(**variables: str) -> Run:
        task = {"ansible.builtin.import_role": {"name": "quorum.etcd.proxy"}, "vars": {**settings, **variables}}
        return cluster.play([{"hosts": "etcd1", "gather_facts": False, "tasks": [task]}])

    def is_named() -> bool:
        return "[proxy-lacks-revocations]" in cluster.play("quorum.etcd.status", fails=None).output

    run_proxy()
    for leaves in (first, second):  # only the first list changes the unit
        assert "[proxy-lacks-revocations]" in cluster.site(etcd_revoked_certificates=[leaves.serial_number]).output
        assert is_named()
        with leaves.watching([host]), stays.watching([host]):
            run_proxy()
            assert not any(map(leaves.count_receivers, stays.wait_until_receiving([host])))
        assert (leaves.can_write(host), stays.can_write(host)) == (False, True)
    assert not is_named()
    assert not run_proxy().changes
    run_proxy(proxy_state="absent")
    assert not host.run("ls -d /etc/etcd-proxy*", check=False)
    assert "[proxy-lacks-revocations]" not in cluster.site(etcd_revoked_certificates=[stays.serial_number]).output


def test_a_proxy_with_a_server_certificate_from_another_ca_keeps_running(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, etcd_tls=True)
    host = cluster.hosts["etcd1"]
    application = Application(cluster, "web", port=23791).issue()
    host.run(
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=proxy -keyout /root/proxy.key -out /root/proxy.crt "
        f"-addext subjectAltName=IP:{host.address} && cp /etc/web/ca.crt /root/cluster-ca.crt && "
        "cat /root/proxy.crt >>/etc/web/ca.crt"
    )
    settings = {
        "proxy_kind": "grpc-proxy",
        "proxy_endpoints": [f"https://{host.address}:2379"],
        "proxy_listen_address": host.address,
        "proxy_port": application.port,
        "proxy_install": "existing",
        "proxy_release_path": "/etc/etcd/release",
        "proxy_ca_path": "/root/cluster-ca.crt",
        "proxy_client_cert": "/etc/web/client.crt",
        "proxy_client_key": "/etc/web/client.key",
        "proxy_server_cert": "/root/proxy.crt",
        "proxy_server_key": "/root/proxy.key",
        "proxy_server_ca_path": "/root/cluster-ca.crt",
    }
    play = role_play("proxy", "etcd1", **settings)
    cluster.play([play])
    with application.watching([host]):
        # etcd only logs this message after the connection to itself.
        eventually(lambda: "started gRPC proxy" in host.run("journalctl --unit=etcd-proxy"), "the proxy has started")
    assert host.run("systemctl show --value --property=NRestarts etcd-proxy") == "0\n"

    # The proxy would exit with this URL, so the run returns to the working unit.
    cluster.play([play], fails=True, proxy_advertise_url=f"https://localhost:{application.port}")
    assert application.can_write(host)
    assert not cluster.play([play]).changes
