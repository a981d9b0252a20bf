# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what the collection concludes from the peer ports and peer certificates of a running member."""

from __future__ import annotations

import json
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import (
    certificate_expiry,
    write_certificate_metrics,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.unmanaged_certificates import with_certificate_paths
from ansible_collections.quorum.etcd.plugins.module_utils._client.name_lookup import Lookup
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers import probe as probe_module
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers import viewpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.probe import Probe
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.connectivity import Survey, find_faults
from ansible_collections.quorum.etcd.plugins.module_utils._core.address import parse_url
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    CLOSED,
    NO_SUCH_HOST,
    TLS,
    UNREACHABLE,
    UNRESOLVED,
    WRONG_SCHEME,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards import record_guard
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.address_changes import Reply
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.answer_guard import probe_ports
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.record_guard import Served, choose_retained
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import Usage
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.probe import probe_as_server
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.tls_check import check_peer_tls
from ansible_collections.quorum.etcd.plugins.module_utils._instance.performance import measure_peers
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.port_check import PortCheck, verify_ports
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.relay import find_reachable_urls
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, NEWEST_VERSION, OLDEST_VERSION

Clusters = t.Callable[..., Cluster]

# The callers that may object to a peer, and how they object.
RESTART = "the check before a restart finds a fault"
CERTIFICATES = "the check of new certificates finds a fault"
JOIN = "the check of ports refuses"
GATE = "the gate does not count the URL as reachable"
ADDRESS = "the guards of DNS addresses find no server"
RECORD = "the guard of DNS records removes the record"
LATENCY = "the latency is not measured"


def server_probe(files: t.Mapping[str, str]) -> Probe:
    """Return the probe of a server that has these peer TLS files."""
    probe = probe_as_server(ObservedProcess(os.getpid(), "/etcd", {"ETCD_NAME": "n2"}, 0.0), files, str, mock.Mock())
    assert probe is not None
    return probe


def is_refused(action: t.Callable[[], object]) -> bool:
    try:
        action()
    except Refused:
        return True
    return False


def ask_all_callers(peer_url: str, client_url: str, files: t.Mapping[str, str]) -> tuple[str, set[str]]:
    """Return the fault that the probe reports for a member, and the callers that object to the member."""
    member, probe, peer = Member("1", "n1", (peer_url,), (client_url,)), server_probe(files), parse_url(peer_url)
    (link,) = probe.members([member])
    check = PortCheck("n2", {"n1": peer_url}, resolves=True)
    records = (
        f"srv-host=_etcd-server._tcp.test,{peer.host},{peer.port}\n"
        f"srv-host=_etcd-client._tcp.test,{peer.host},{parse_url(client_url).port}\n"
    )
    objections = {
        RESTART: bool(find_faults(Survey((link,)), ["1"])),
        CERTIFICATES: bool(check_peer_tls([member], files, str)),
        JOIN: is_refused(lambda: verify_ports(check, mock.Mock())),
        GATE: not find_reachable_urls([peer_url], 5.0),
        ADDRESS: probe_ports(peer.host, [peer.port or 0]) is not Reply.ACCEPTED,
        RECORD: not is_refused(lambda: choose_retained(Served("dnsmasq.conf", records), "", "", Usage())),
        LATENCY: not measure_peers(probe, [member]),
    }
    return link.fault, {caller for caller, objects in objections.items() if objects}


@pytest.mark.parametrize("version", [OLDEST_VERSION, NEWEST_VERSION])
def test_all_callers_of_the_probe_judge_the_same_peers(
    clusters: Clusters, version: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(viewpoint, "look_up", lambda _host: Lookup(problem=NO_SUCH_HOST))
    monkeypatch.setattr(viewpoint, "_uses_c_library", lambda _pid: True)
    monkeypatch.setattr(record_guard, "_locate", lambda _name: ())
    monkeypatch.setattr(probe_module, "_PLAIN_ANSWER_TIMEOUT_SECONDS", 30.0)  # the machine may be busy
    authority = Authority(tmp_path, "own")
    names = ("ETCD_PEER_TRUSTED_CA_FILE", "ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE")
    trusted = dict(zip(names, (authority.path, *authority.issue("trusted"))))
    foreign = dict(zip(names, (authority.path, *Authority(tmp_path, "other").issue("foreign"))))
    plain, secure, closed = (f"127.0.0.1:{free_port()}" for _port in range(3))
    server = clusters(version).add_server("n1")
    server.start(
        ETCD_INITIAL_CLUSTER=f"n1=http://{plain}",
        ETCD_INITIAL_ADVERTISE_PEER_URLS=f"http://{plain}",
        ETCD_LISTEN_PEER_URLS=f"http://{plain},https://{secure}",
        **trusted,
    )
    eventually(lambda: measure_peers(server_probe(trusted), [Member("1", "n1", (f"https://{secure}",))]))
    running, stopped = server.client_url, f"http://{closed}"
    cases: list[tuple[str, str, dict[str, str], str, set[str]]] = [
        (f"http://{plain}", running, trusted, "", set()),
        (f"https://{secure}", running, trusted, "", set()),
        (f"https://{secure}", running, {}, "", {LATENCY}),
        (f"https://{plain}", running, trusted, WRONG_SCHEME, {LATENCY}),
        (f"http://{secure}", running, trusted, WRONG_SCHEME, {LATENCY}),
        (f"http://{secure}", running, {}, WRONG_SCHEME, {LATENCY}),
        (f"https://{secure}", running, foreign, TLS, {RESTART, CERTIFICATES, LATENCY}),
        (f"https://{closed}", running, trusted, UNREACHABLE, {RESTART, GATE, ADDRESS, LATENCY}),
        (f"https://{closed}", stopped, trusted, CLOSED, {RESTART, GATE, ADDRESS, RECORD, LATENCY}),
        ("https://n1.test:2380", stopped, trusted, UNRESOLVED, {RESTART, JOIN, ADDRESS, LATENCY}),
    ]
    for peer_url, client_url, files, fault, objections in cases:
        assert ask_all_callers(peer_url, client_url, files) == (fault, objections), peer_url


@pytest.mark.parametrize("version", [ETCD_3_5, NEWEST_VERSION])
def test_peers_that_would_reject_each_other_after_a_restart_are_found(
    clusters: Clusters, version: str, tmp_path: Path
) -> None:
    previous, new = Authority(tmp_path, "previous"), Authority(tmp_path, "new")
    trust, both = tmp_path / "trust.pem", tmp_path / "both.pem"
    shutil.copy(previous.path, trust)
    both.write_bytes(Path(previous.path).read_bytes() + Path(new.path).read_bytes())
    certificate, key = (Path(path) for path in previous.issue("running"))
    url = f"https://127.0.0.1:{free_port()}"
    server = clusters(version).add_server("n1")
    server.start(
        ETCD_INITIAL_CLUSTER=f"n1={url}",
        ETCD_INITIAL_ADVERTISE_PEER_URLS=url,
        ETCD_LISTEN_PEER_URLS=url,
        ETCD_PEER_TRUSTED_CA_FILE=str(trust),
        ETCD_PEER_CLIENT_CERT_AUTH="true",
        ETCD_PEER_CERT_FILE=str(certificate),
        ETCD_PEER_KEY_FILE=str(key),
    )

    def reasons(authority: object, pair: tuple[str, str]) -> dict[str, str]:
        files = dict(zip(("TRUSTED_CA", "CERT", "KEY"), (str(authority), *pair)))
        environment = {f"ETCD_PEER_{name}_FILE": path for name, path in files.items()}
        return check_peer_tls([Member("1", "n1", (url,))], environment, lambda path: path)

    ours, theirs = previous.issue("ours"), new.issue("theirs")
    eventually(lambda: reasons(new.path, ours))  # wait until the server responds
    files = {"ETCD_PEER_TRUSTED_CA_FILE": str(both), "ETCD_PEER_CERT_FILE": ours[0], "ETCD_PEER_KEY_FILE": ours[1]}
    (peer,) = measure_peers(server_probe(files), [Member("1", "n1", (url,))])
    assert (peer.id, 0 < peer.round_trip < 1, abs(peer.ahead) < 1) == ("1", True, True)
    assert measure_peers(server_probe({}), [Member("1", "n1", (url,))]) == ()
    assert "not accepted" in reasons(new.path, ours)["n1"]
    assert "rejects" in reasons(both, theirs)["n1"]
    assert reasons(previous.path, ours) == reasons(both, ours) == {}

    server_only = previous.issue("server-only", usages=(ExtendedKeyUsageOID.SERVER_AUTH,))
    assert "rejects" in reasons(previous.path, server_only)["n1"]
    client = {"ETCD_PEER_CLIENT_CERT_FILE": ours[0], "ETCD_PEER_CLIENT_KEY_FILE": ours[1]}
    files = {**files, "ETCD_PEER_CERT_FILE": server_only[0], "ETCD_PEER_KEY_FILE": server_only[1], **client}
    assert check_peer_tls([Member("1", "n1", (url,))], files, str) == {}

    # etcd uses a replaced certificate immediately, but not a replaced CA.
    shutil.copy(both, trust)
    for source, target in zip(new.issue("replaced"), (certificate, key)):
        shutil.copy(source, target)
    assert "rejects" in reasons(both, theirs)["n1"]
    assert "not accepted" in reasons(previous.path, ours)["n1"]
    assert reasons(both, ours) == {}

    server.stop()
    assert reasons(new.path, ours) == reasons(tmp_path / "missing", ours) == {}


def test_the_certificate_of_an_unmanaged_server_gets_an_expiry_metric(clusters: Clusters, tmp_path: Path) -> None:
    certificate, key = Authority(tmp_path, "own").issue("peer")
    server = (
        clusters(NEWEST_VERSION).bootstrap(1, ETCD_PEER_CERT_FILE=certificate, ETCD_PEER_KEY_FILE=key).servers["n1"]
    )
    config = {"cluster": "a", "service": "m1", "metrics": str(tmp_path), "programs": "/usr/bin"}
    other_schedule = {"config": json.dumps({**config, "data_dir": str(tmp_path)})}
    assert with_certificate_paths(other_schedule, str(tmp_path)) == other_schedule

    schedule = {"config": json.dumps({**config, "data_dir": str(server.data)})}
    installed = with_certificate_paths(schedule, str(tmp_path))
    write_certificate_metrics(BackupConfig.parse(installed["config"]), str(tmp_path))
    assert int((tmp_path / "etcd_certificate_m1.prom").read_text().split()[-1]) == certificate_expiry(certificate)

    (tmp_path / "backup.json").write_text(installed["config"])
    server.stop()
    assert with_certificate_paths(schedule, str(tmp_path)) == installed


def test_a_certificate_with_the_subject_of_its_ca_is_no_proven_fault(clusters: Clusters, tmp_path: Path) -> None:
    """etcd accepts such a certificate, but OpenSSL takes the certificate for self-signed."""
    authority = Authority(tmp_path, "kubernetes")
    names = ("ETCD_PEER_TRUSTED_CA_FILE", "ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE")
    files = dict(zip(names, (authority.path, *authority.issue("peer", "kubernetes"))))
    url = f"https://127.0.0.1:{free_port()}"
    server = clusters(NEWEST_VERSION).add_server("n1")
    server.start(
        ETCD_INITIAL_CLUSTER=f"n1={url}", ETCD_INITIAL_ADVERTISE_PEER_URLS=url, ETCD_LISTEN_PEER_URLS=url, **files
    )
    peers = [Member("1", "n1", (url,))]
    with_other_ca = {**files, "ETCD_PEER_TRUSTED_CA_FILE": Authority(tmp_path, "other").path}
    eventually(lambda: check_peer_tls(peers, with_other_ca, str))
    assert check_peer_tls(peers, files, str) == {}
