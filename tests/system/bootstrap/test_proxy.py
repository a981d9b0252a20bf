# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Proxies on a non-member serve clients of a cluster with TLS, whatever fails in the cluster or on the host."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    VERSION,
    Cluster,
    MakeCluster,
    Run,
    eventually,
    role_play,
)

pytestmark = pytest.mark.soak

FILES = "/etc/ssl/etcd-proxy"
GRPC: dict[str, t.Any] = {
    "proxy_kind": "grpc-proxy",
    "proxy_service": "etcd-grpc-proxy",
    "proxy_port": 12379,
    "proxy_settings": {"namespace": "/own/"},
    "proxy_ca_path": f"{FILES}/ca.crt",
    "proxy_client_cert": f"{FILES}/client.crt",
    "proxy_client_key": f"{FILES}/client.key",
    "proxy_allow_anonymous_clients": True,
}
CTL = f"/opt/etcd/{VERSION}/etcdctl"
THROUGH_GRPC = f"{CTL} --endpoints=http://127.0.0.1:12379"
CERTIFICATE = f"--cacert={FILES}/ca.crt --cert={FILES}/client.crt --key={FILES}/client.key"
THROUGH_GATEWAY = f"{CTL} --endpoints=https://127.0.0.1:2379 {CERTIFICATE}"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a single-member cluster, with a gateway and a gRPC proxy on a second host."""
    made = make_cluster(members=1, spares=1, etcd_tls=True)
    variables = {
        "proxy_endpoints": [f"https://{made.hosts['etcd1'].address}:2379"],
        "proxy_version": VERSION,
        "proxy_release_sources": made.variables["etcd_release_sources"],
    }
    made.inventory["proxies"] = {
        "hosts": {"proxy": {"ansible_host": made.hosts["etcd2"].address}},
        "vars": variables,
    }
    plays = [role_play("proxy", "proxies"), grpc_play(made)]
    made.play(plays, "--check")
    left = "pgrep etcd; ls -d /opt/etcd /etc/systemd/system/etcd* 2>/dev/null || true"
    assert not made.hosts["etcd2"].run(left), "check mode changes nothing"
    made.play(plays)
    assert not made.play(plays).changes
    return made


def grpc_play(cluster: Cluster, **options: t.Any) -> dict[str, t.Any]:
    """Return a play that deploys a gRPC proxy with a client certificate for the members."""
    play = role_play("proxy", "proxies", **GRPC)
    certificate = {"authority": cluster.variables["etcd_tls_dir"], "path": FILES, **options}
    play["tasks"].insert(0, {"quorum.etcd.client_certificate": certificate})
    return play


def run_gateway(cluster: Cluster, *, fails: bool = False, **variables: t.Any) -> Run:
    return cluster.play([role_play("proxy", "proxies", **variables)], fails=fails)


def serves(cluster: Cluster) -> bool:
    """Return whether a key that is written through the gRPC proxy can be read through the gateway."""
    commands = f"{THROUGH_GRPC} put word {cluster.directory.name}; {THROUGH_GATEWAY} get --print-value-only /own/word"
    return cluster.hosts["etcd2"].run(commands, check=False).split() == ["OK", cluster.directory.name]


def test_proxies_serve_again_after_a_boot_and_a_crash(cluster: Cluster) -> None:
    host = cluster.hosts["etcd2"]
    assert serves(cluster)
    for unit in ("etcd-proxy", "etcd-grpc-proxy"):
        shown = host.run(f"systemctl show {unit} --property=DynamicUser,NoNewPrivileges,ProtectSystem,UnitFileState")
        assert sorted(shown.split()) == [
            *("DynamicUser=yes", "NoNewPrivileges=yes", "ProtectSystem=strict", "UnitFileState=enabled")
        ]
    host.reboot()
    eventually(lambda: serves(cluster), "the proxies serve after the boot")
    host.run("systemctl kill --signal=KILL etcd-proxy")
    cluster.hosts["etcd1"].run("systemctl restart etcd")
    eventually(lambda: serves(cluster), "the proxies serve after a crash")


def test_a_renewed_certificate_restarts_the_proxy_that_uses_it(cluster: Cluster) -> None:
    run = cluster.play([grpc_play(cluster, names=["renewed"])])
    assert [one.action for one in run.changes] == ["client_certificate", "proxy"]
    cluster.hosts["etcd2"].run(f"cmp {FILES}/client.crt /run/credentials/etcd-grpc-proxy.service/cert")
    assert serves(cluster)


def test_a_proxy_that_cannot_start_is_rolled_back(cluster: Cluster) -> None:
    host = cluster.hosts["etcd2"]
    run = run_gateway(cluster, fails=True, proxy_port=12379, proxy_start_timeout=5)
    assert "address already in use" in run.messages
    assert serves(cluster)

    host.run("sed -i s/retry-delay=5s/retry-delay=6s/ /etc/systemd/system/etcd-proxy.service; systemctl daemon-reload")
    host.run("systemctl restart etcd-proxy")
    assert run_gateway(cluster).changes
    pid = host.run("systemctl show etcd-proxy --property=MainPID --value").strip()
    assert "retry-delay=5s" in host.run(f"tr '\\0' ' ' </proc/{pid}/cmdline")


def test_a_grpc_proxy_lends_neither_its_certificate_nor_its_cache(cluster: Cluster) -> None:
    def refusal(**variables: t.Any) -> str:
        run = cluster.play([role_play("proxy", "proxies", **{**GRPC, **variables})], fails=True)
        assert not run.changes
        return run.messages

    assert "proxy_server_ca_path" in refusal(proxy_allow_anonymous_clients=False)
    cluster.site(etcd_auth=True, etcd_auth_password="rather-secret")
    assert "proxy_allow_shared_cache" in refusal()
    assert not cluster.play([role_play("proxy", "proxies", **GRPC, proxy_allow_shared_cache=True)]).changes
    cluster.play([grpc_play(cluster, user="proxy")], fails=True)
    cluster.site(etcd_auth=False, etcd_auth_password="rather-secret")


def test_a_proxy_can_be_removed(cluster: Cluster) -> None:
    run_gateway(cluster, proxy_service="etcd-grpc-proxy", proxy_state="absent")
    host = cluster.hosts["etcd2"]
    assert "grpc-proxy" not in host.run("pgrep --list-full etcd; find /etc/systemd/system -name 'etcd*'")
    assert host.run(f"{THROUGH_GATEWAY} endpoint health 2>&1")
