# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Issue a client certificate for an application, and verify it with etcdctl and curl. TLS is enabled by default."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, HostCommandError, MakeCluster, restarted

pytestmark = pytest.mark.soak

APPLICATION = "/etc/app/etcd"
MEMBER = "/etc/etcd/tls"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    directory = tmp_path_factory.mktemp("pki")
    return make_cluster(members=1, suite="trixie", etcd_tls="", etcd_tls_dir=str(directory), etcd_allow_downtime=True)


def test_a_client_certificate_is_rejected_by_peers_and_follows_a_new_ca(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    host.run("useradd app")
    options = {"authority": "{{ etcd_tls_dir }}", "path": APPLICATION, "owner": "app"}
    play = {"hosts": "etcd", "gather_facts": False, "tasks": [{"quorum.etcd.client_certificate": options}]}

    def put(files: str) -> str:
        return host.run(
            f"runuser -u app -- env ETCDCTL_API=3 /etc/etcd/release/etcdctl put app works"
            f" --endpoints=https://{host.address}:2379 --cacert={files}/ca.crt --cert={files}/client.crt"
            f" --key={files}/client.key"
        )

    def ask_peer(files: str) -> str:
        return host.run(f"curl --http1.1 --fail --silent --insecure {files} https://{host.address}:2380/version")

    assert len(cluster.play([play]).changes) == 1
    assert not cluster.play([play]).changes
    assert put(APPLICATION) == "OK\n"
    assert "etcdserver" in ask_peer(f"--cert {MEMBER}/peer.crt --key {MEMBER}/peer.key")
    with pytest.raises(HostCommandError, match=r"exit status (16|35|55|56)"):  # refused by TLS
        ask_peer(f"--cert {APPLICATION}/client.crt --key {APPLICATION}/client.key")

    host.run(f"cp -a {APPLICATION} /etc/app/previous")
    cluster.site(etcd_tls_new_authority=True)
    assert len(cluster.play([play]).changes) == 1
    assert put(APPLICATION) == put("/etc/app/previous") == "OK\n"
    (Path(cluster.variables["etcd_tls_dir"]) / "previous-ca.crt").unlink()
    cluster.site()
    cluster.play([play])
    assert put(APPLICATION) == "OK\n"
    with pytest.raises(HostCommandError):
        put("/etc/app/previous")


def test_lost_certificates_are_replaced_without_a_restart(cluster: Cluster) -> None:
    before = cluster.servers()
    cluster.hosts["etcd1"].run(f"rm {MEMBER}/server.crt; echo x > {MEMBER}/peer.crt")
    cluster.site()
    assert not restarted(before, cluster.servers())
    assert not cluster.site().changes


def test_the_service_only_reads_its_files_and_an_altered_ca_file_is_repaired(cluster: Cluster) -> None:
    host, before = cluster.hosts["etcd1"], cluster.servers()
    trusted = host.run("sed -n 's/^ETCD_TRUSTED_CA_FILE=//p' /etc/etcd/etcd.env").strip().strip("\"'")
    genuine = host.run(f"cat {trusted}")
    # Restore the ownership that released versions used, and tamper with the CA file as that owner could.
    host.run(f"chown -R etcd: {MEMBER}; chmod 600 {MEMBER}/*.key; cat {MEMBER}/peer.crt >> {trusted}")
    output = cluster.site().output
    assert trusted in output
    assert f"{MEMBER} " in output
    assert host.run(f"cat {trusted}") == genuine
    assert not host.run(f"cd /; runuser -u etcd -- find {MEMBER} -writable -o ! -readable -o ! -user root")
    assert not restarted(before, cluster.servers())


def test_a_forged_certificate_and_a_foreign_ca_for_peers_are_replaced(cluster: Cluster) -> None:
    host, before = cluster.hosts["etcd1"], cluster.servers()
    host.run(
        f"cd {MEMBER}; openssl req -x509 -key server.key -subj /CN=x -addext 'subjectAltName=DNS:*.example.org'"
        " -out server.crt; for file in peer-ca-*.crt; do cat server.crt > $file; done"
    )
    forged = host.run(f"cat {MEMBER}/server.crt")
    assert "*.example.org" in cluster.site().output
    assert "example.org" not in host.run(f"openssl x509 -in {MEMBER}/server.crt -noout -text")
    files = filter(Path.is_file, Path(cluster.variables["etcd_tls_dir"]).rglob("*"))
    assert not any(forged in path.read_text() for path in files)
    assert not restarted(before, cluster.servers())


def test_a_new_service_group_gets_access_to_the_keys(cluster: Cluster) -> None:
    cluster.variables["etcd_group"] = "keepers"
    cluster.site()
    assert cluster.hosts["etcd1"].run(f"stat --format='%U:%G %a' {MEMBER}/server.key") == "root:keepers 640\n"
    assert not cluster.site().changes
