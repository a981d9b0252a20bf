# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enable TLS for peers and then for clients, with certificates that the collection has not issued.

The CA has no key usage extension, which is the default of openssl. The hosts have Python 3.13, which rejects such a CA
by default.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer, restarted
from ansible_collections.quorum.etcd.tests.unit.support.openssl import (
    MEMBER_EXTENSIONS,
    create_self_signed,
    issue_certificate,
)

CERTIFICATES = {
    "peer-cert-file": "/etc/ssl/etcd/own.pem",
    "peer-key-file": "/etc/ssl/etcd/own.key",
    "peer-trusted-ca-file": "/etc/ssl/etcd/ca.pem",
    "peer-client-cert-auth": True,
}
PEERS = {**CERTIFICATES, "listen-peer-urls": ["https://{{ ansible_host }}:2380"]}
CLIENTS = {
    "cert-file": "/etc/ssl/etcd/own.pem",
    "key-file": "/etc/ssl/etcd/own.key",
    "trusted-ca-file": "/etc/ssl/etcd/ca.pem",
    "client-cert-auth": True,
    "listen-client-urls": ["https://{{ ansible_host }}:2379", "https://127.0.0.1:2379"],
    "advertise-client-urls": ["https://{{ ansible_host }}:2379"],
}


def make_certificates(cluster: Cluster, directory: Path) -> None:
    """Create a CA, and install a certificate on each host that is valid only for the host's address."""
    create_self_signed(directory, "ca")
    for host in cluster.hosts.values():
        issue_certificate(directory, host.name, extensions=[*MEMBER_EXTENSIONS, f"subjectAltName=IP:{host.address}"])
        for source, name in (("ca.crt", "ca.pem"), (f"{host.name}.crt", "own.pem"), (f"{host.name}.key", "own.key")):
            host.write(f"/etc/ssl/etcd/{name}", (directory / source).read_text())


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    made = make_cluster(members=3, spares=1, rolled_out=False, suite="trixie", etcd_settings=PEERS)
    make_certificates(made, tmp_path_factory.mktemp("certificates"))
    made.site()
    return made


def peer_urls(cluster: Cluster) -> list[str]:
    return [url for member in cluster.etcdctl("member list")[0]["members"] for url in member["peerURLs"]]


@pytest.mark.soak
def test_peers_go_to_http_and_back_to_https(cluster: Cluster, writer: Writer) -> None:
    assert "[tls-would-go-off]" in cluster.site(fails=True, etcd_tls="", etcd_settings=CERTIFICATES).messages
    for settings, scheme in ((CERTIFICATES, "http"), (PEERS, "https")):
        cluster.site(etcd_settings=settings)
        assert {url.partition(":")[0] for url in peer_urls(cluster)} == {scheme}


@pytest.mark.soak
@pytest.mark.parametrize("fault", ["copied", "unreadable"])
def test_no_member_stops_while_its_peer_certificate_is_unusable(cluster: Cluster, fault: str) -> None:
    """The files change in place. Without network probes, only the host of the member can find the fault."""
    hosts, before = [cluster.hosts[name] for name in cluster.members], cluster.servers()
    spare = {name: cluster.hosts["etcd4"].run(f"cat /etc/ssl/etcd/{name}") for name in ("own.pem", "own.key")}
    for host in hosts:
        host.run("cp -a /etc/ssl/etcd /root/certificates")
        if fault == "unreadable":
            host.run("chmod 600 /etc/ssl/etcd/own.key")
        for name, content in spare.items() if fault == "copied" else ():
            host.write(f"/etc/ssl/etcd/{name}", content)
    run = cluster.site(fails=True, etcd_verify_ports=False, etcd_settings={**PEERS, "snapshot-count": 30000})
    assert "/etc/ssl/etcd/own." in run.messages
    assert restarted(before, cluster.servers()) == []
    for host in hosts:
        host.run("cp -a /root/certificates/. /etc/ssl/etcd; rm -r /root/certificates")


def test_clients_get_tls_and_a_member_joins(cluster: Cluster) -> None:
    cluster.variables["etcd_settings"] = {**PEERS, **CLIENTS}
    assert "[clients-would-be-cut-off]" in cluster.site(fails=True).messages
    assert len(cluster.site(etcd_allow_downtime=True).changes) == 3
    assert not cluster.site().changes
    cluster.add("etcd4")
    cluster.site()
    cluster.check()
    url = f"https://{cluster.hosts['etcd1'].address}:2379/health"
    trusting = f"curl --silent --max-time 5 --cacert /etc/ssl/etcd/ca.pem {url}"
    host = cluster.hosts["etcd2"]
    assert not host.run(trusting, check=False), "without a certificate there is no answer"
    assert host.run(f"{trusting} --cert /etc/ssl/etcd/own.pem --key /etc/ssl/etcd/own.key")
