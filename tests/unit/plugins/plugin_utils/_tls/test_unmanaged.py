# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a cluster keeps another tool's certificates, or changes to the collection's without downtime."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Problem
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedCertificate,
    ObservedFiles,
    ObservedHost,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import CLIENTS, PEERS, Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.unmanaged import (
    UnmanagedCertificate,
    check_certificates_keep_their_keys,
    check_certificates_stay_accepted,
    unmanaged_certificates,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import builders
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    FOREIGN_CA,
    PEER_CA,
    bundle,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    authority_with,
    rsa_key,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, Cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import is_refusal, refusal_cases

LEAF = (certificates.make_key()[1], ["a"], NOW)
KUBEADM, AUTOBASE = "/etc/kubernetes/pki/etcd", "/etc/etcd/tls"
SETTINGS = {
    "cert-file": "server.crt",
    "key-file": "server.key",
    "trusted-ca-file": "ca.crt",
    "peer-cert-file": "server.crt",
    "peer-key-file": "server.key",
    "peer-trusted-ca-file": "ca.crt",
}


class FormerCluster(Cluster):
    """A cluster that another tool has set up, whose certificates are also valid for a load balancer."""

    def __init__(self, path: Path, files: str = KUBEADM, **environment: str) -> None:
        super().__init__(path, tls="true")
        self.authority = authority_with(rsa_key())
        self.texts = {
            spec.host: {
                "server.crt": certificates.sign(
                    self.authority, self.keys[spec.host]["server"], ["lb.test", spec.address], NOW
                ),
                "ca.crt": certificates.to_pem(self.authority.certificate),
            }
            for spec in self.specs
        }
        for spec in self.specs:
            self.environments[spec.host] = {
                "ETCD_LISTEN_CLIENT_URLS": f"https://{spec.address}:2379",
                "ETCD_ADVERTISE_CLIENT_URLS": f"https://{spec.address}:2379",
                "ETCD_LISTEN_PEER_URLS": f"https://{spec.address}:2380",
                **{f"ETCD_{name.upper().replace('-', '_')}": f"{files}/{file}" for name, file in SETTINGS.items()},
                **environment,
            }
        self.former = {host: dict(variables) for host, variables in self.environments.items()}
        self.stopped = False

    def observe(self) -> dict[str, ObservedHost]:
        hosts = super().observe()
        for host, observed in hosts.items():
            if self.environments[host] == self.former[host]:
                named = {name: self.former[host].get(f"ETCD_{name.upper().replace('-', '_')}", "") for name in SETTINGS}
                present = tuple(
                    ObservedCertificate(path, text, tuple(name for name in named if named[name] == path))
                    for file, text in self.texts[host].items()
                    for path in {path for path in named.values() if Path(path).name == file}
                )
                certificates_of_both = (*present, *observed.certificates)
                hosts[host] = dataclasses.replace(observed, files=ObservedFiles(), certificates=certificates_of_both)
            if self.stopped:
                files = ObservedFiles(environment=self.environments[host])
                hosts[host] = dataclasses.replace(hosts[host], process=None, local=None, files=files)
        return hosts

    def hand_over(self, authority: certificates.SigningCA, *names: str) -> None:
        """Put a CA into the directory, in the format that kubeadm uses."""
        directory = Path(self.directory.path)
        directory.mkdir(exist_ok=True)
        kind = serialization.PrivateFormat.TraditionalOpenSSL
        if isinstance(authority.key, ed25519.Ed25519PrivateKey):
            kind = serialization.PrivateFormat.PKCS8
        key = authority.key.private_bytes(serialization.Encoding.PEM, kind, serialization.NoEncryption())
        for name in names:
            (directory / f"{name}.crt").write_text(certificates.to_pem(authority.certificate))
            (directory / f"{name}.key").write_bytes(key)

    def refusal(self, **options: t.Any) -> str:
        with pytest.raises(PlanRefused) as caught:
            self.plan(**options)
        assert {refusal.code for refusal in caught.value.refusals} == {"authority-missing"}
        return str(caught.value)

    def assert_new_members_and_former_ones_accept_each_other(self) -> None:
        (peers,) = {self.environments[host]["ETCD_PEER_TRUSTED_CA_FILE"] for host in self.files}
        for host, files in self.files.items():
            trusted = certificates.read_certificates(files[Path(peers).name])
            for text, accepted in (
                (files["peer.crt"], [self.authority.certificate]),
                (self.texts[host]["server.crt"], trusted),
            ):
                leaf = certificates.read_certificates(text)[0]
                assert any(certificates.is_named_as_issuer(authority, leaf) for authority in accepted)


@pytest.mark.long
def test_the_previous_ca_signs_until_it_is_replaced(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki")
    for new_authority in (False, True):
        refusal = cluster.refusal(new_authority=new_authority)
        assert mentions(refusal, f"{tmp_path}/pki", " ca.crt", " ca.key")
        assert mentions(refusal, "etcd1, etcd2, etcd3", "CN=etcd-ca")
        assert refusal.count("[authority-missing]") == 1
    assert not (tmp_path / "pki").exists()

    cluster.hand_over(cluster.authority, "ca")
    assert len(cluster.run()) == 1
    cluster.assert_new_members_and_former_ones_accept_each_other()
    assert cluster.run() == []
    assert len(cluster.run(new_authority=True)) == 2
    assert cluster.run() == []
    assert cluster.urls() == {("https", "https")}


def test_cas_with_any_key_and_any_identifier_can_sign_and_be_renewed(tmp_path: Path) -> None:
    authority = authority_with(ed25519.Ed25519PrivateKey.generate())
    for successor in (certificates.renew_ca(authority, NOW), authority):
        leaf = certificates.read_certificates(certificates.sign(successor, certificates.make_key()[1], ["a"], NOW))[0]
        assert certificates.is_named_as_issuer(authority.certificate, leaf)
    crossed = certificates.cross_sign(authority, certificates.generate_ca("new", NOW), NOW)
    assert certificates.is_named_as_issuer(authority.certificate, crossed)


def test_the_names_of_the_former_certificates_are_kept(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki")
    cluster.hand_over(cluster.authority, "ca")
    planned = cluster.plan()
    names = planned.needed.names["etcd1"]
    assert "lb.test" in names.signed - names.required
    assert planned.needed.reasons["etcd1"].endswith("adds the names 10.0.0.1, etcd1, lb.test")


@pytest.mark.long
def test_clients_and_peers_may_have_other_cas(tmp_path: Path) -> None:
    cluster = FormerCluster(
        tmp_path / "pki", ETCD_CERT_FILE=f"{KUBEADM}/clients.crt", ETCD_TRUSTED_CA_FILE=f"{KUBEADM}/accepted.crt"
    )
    clients, accepted = (authority_with(rsa_key(name), name) for name in ("clients", "apps"))
    for host, files in cluster.texts.items():
        files["clients.crt"] = certificates.sign(clients, cluster.keys[host]["server"], ["lb.test"], NOW)
        files["accepted.crt"] = certificates.to_pem(accepted.certificate)
    cluster.hand_over(clients, "ca")
    refusal = cluster.refusal()
    assert mentions(refusal, "peer-ca.crt", "peer-ca.key")
    copy = f"{tmp_path}/pki/accepted"
    assert copy in refusal
    for files in cluster.texts.values():
        files["accepted.crt"] = "damaged since the start"
    assert copy in cluster.refusal()
    for files in cluster.texts.values():
        files["accepted.crt"] = certificates.to_pem(accepted.certificate)
    cluster.hand_over(cluster.authority, "peer-ca")
    (tmp_path / "pki/accepted").mkdir()
    (tmp_path / "pki/accepted/apps.crt").write_text(certificates.to_pem(accepted.certificate))
    cluster.run()
    cluster.assert_new_members_and_former_ones_accept_each_other()


def test_a_ca_that_only_served_peers_stays_the_peer_ca(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki", ETCD_LISTEN_CLIENT_URLS="http://127.0.0.1:2379")
    cluster.hand_over(cluster.authority, "ca")
    cluster.plan()
    assert cluster.directory.authority(PEERS, NOW).certificate == cluster.authority.certificate


def test_a_ca_without_its_key_signs_nothing(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki")
    cluster.hand_over(cluster.authority, "ca")
    (tmp_path / "pki/ca.key").unlink()
    with pytest.raises(InvalidInput, match=r"ca\.key is missing"):
        cluster.plan()


def test_certificates_of_no_ca_cannot_be_replaced_one_by_one(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki", ETCD_PEER_TRUSTED_CA_FILE="", ETCD_PEER_AUTO_TLS="true")
    cluster.hand_over(cluster.authority, "ca")
    assert is_refusal(cluster.refusal(), "authority-missing/untrusted-unmanaged")
    assert next_change(cluster.specs, cluster.observe()).peers == "https", "encryption is never given up on the way"
    cluster.stopped = True
    assert len(cluster.run()) == 1
    assert cluster.urls() == {("https", "https")}


@pytest.mark.parametrize("tls", ["", "true"])
def test_another_tool_may_keep_its_certificates_in_the_same_directory(tmp_path: Path, tls: str) -> None:
    cluster = FormerCluster(tmp_path / "pki", AUTOBASE)
    cluster.set(tls=tls)
    if tls:
        cluster.refusal()
    else:
        assert not cluster.plan().needed.leaves
    assert not (tmp_path / "pki").exists()


def test_a_certificate_in_use_is_not_replaced_without_its_key(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki", AUTOBASE, ETCD_KEY_FILE=f"{AUTOBASE}/private/server.key")
    cluster.hand_over(cluster.authority, "ca")
    with pytest.raises(PlanRefused, match=r"/etc/etcd/tls/server\.crt .*/etc/etcd/tls/private"):
        cluster.plan()
    for environment in (*cluster.environments.values(), *cluster.former.values()):
        environment["ETCD_KEY_FILE"] = f"{AUTOBASE}/server.key"
    assert cluster.plan().needed.leaves


def test_clients_without_a_certificate_are_not_cut_off_silently(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki", ETCD_TRUSTED_CA_FILE="")
    for tls, hosts in (("true", 3), ("optional", 3), ("", 0)):
        cluster.set(tls=tls)
        assert len(next_change(cluster.specs, cluster.observe()).open) == hosts


@pytest.mark.parametrize(
    ("setting", "name", "rejected"),
    [
        ("peer-cert-allowed-cn", "etcd", True),
        ("peer-cert-allowed-hostname", "peer.test", True),
        ("peer-cert-allowed-hostname", "10.0.0.9,localhost", False),
    ],
)
def test_members_may_require_names_that_new_certificates_lack(
    tmp_path: Path, setting: str, name: str, rejected: bool
) -> None:
    variable = f"ETCD_{setting.upper().replace('-', '_')}"
    adopted, new = FormerCluster(tmp_path / "pki", **{variable: name}), Cluster(tmp_path / "new")
    adopted.hand_over(adopted.authority, "ca")
    new.set(settings={setting: name})
    for cluster in (adopted, new):
        if rejected:
            with pytest.raises(PlanRefused, match=rf"{setting}.*\[variable-invalid\]"):
                cluster.plan()
        else:
            assert cluster.plan().needed.leaves


def test_members_that_only_accept_the_root_need_all_cas_below_it(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki")
    root, policy, issuing = (certificates.generate_ca(name, NOW) for name in ("root", "policy", "issuing"))
    of_policy, of_issuing = certificates.cross_sign(root, policy, NOW), certificates.cross_sign(policy, issuing, NOW)
    company = certificates.SigningCA(of_issuing, issuing.key, (of_issuing, of_policy))
    for host, files in cluster.texts.items():
        files["server.crt"] = certificates.sign(company, cluster.keys[host]["server"], ["lb.test"], NOW)
        files["ca.crt"] = certificates.to_pem(root.certificate)
    cluster.hand_over(company, "ca")
    (tmp_path / "pki/accepted").mkdir()
    (tmp_path / "pki/accepted/root.crt").write_text(certificates.to_pem(root.certificate))
    assert is_refusal(cluster.refusal(), "authority-missing/chain")
    with (tmp_path / "pki/ca.crt").open("a") as file:
        file.write(certificates.to_pem(of_policy))
    assert cluster.plan().needed.leaves
    assert len(certificates.read_certificates(certificates.sign(cluster.directory.authority(PEERS, NOW), *LEAF))) == 3


def unmanaged(kind: str, issuer: certificates.SigningCA, **changes: t.Any) -> UnmanagedCertificate:
    """Return another tool's certificate from ``issuer``, for a port that trusts only ``issuer``."""
    paths = (f"{KUBEADM}/server.crt", f"{KUBEADM}/server.key")
    text = certificates.sign(issuer, builders.PUBLIC_KEY, ["etcd1"], builders.NOW)
    certificate = UnmanagedCertificate("etcd1", kind, *paths, text, f"{KUBEADM}/ca.crt", bundle(issuer))
    return dataclasses.replace(certificate, **changes)


def cases_of(refusals: t.Iterable[Problem]) -> list[str]:
    return refusal_cases(PlanRefused("", list(refusals)))


@pytest.mark.parametrize(
    ("certificate", "case"),
    [
        pytest.param(unmanaged(PEERS, PEER_CA), "", id="the same peer CA"),
        pytest.param(unmanaged(PEERS, FOREIGN_CA), "issuer", id="another peer CA"),
        pytest.param(unmanaged(PEERS, FOREIGN_CA, trusted_path=""), "untrusted", id="peers without a CA file"),
        pytest.param(unmanaged(PEERS, PEER_CA, trusted=bundle(FOREIGN_CA)), "chain", id="peers trust another CA"),
        pytest.param(unmanaged(CLIENTS, CLIENT_CA), "", id="the same client CA"),
        pytest.param(unmanaged(CLIENTS, CLIENT_CA, trusted_path="", trusted=""), "", id="clients without a CA file"),
        pytest.param(unmanaged(CLIENTS, FOREIGN_CA, path=""), "", id="auto-tls for clients"),
        pytest.param(unmanaged(CLIENTS, CLIENT_CA, trusted=bundle(FOREIGN_CA)), "clients", id="other clients"),
    ],
)
def test_a_switch_is_only_refused_if_a_connection_would_break(certificate: UnmanagedCertificate, case: str) -> None:
    trusts = Directory("", texts=builders.ca_texts()).trusts() or {}
    cases = cases_of(check_certificates_stay_accepted([certificate], trusts, "/pki"))
    assert cases == ([f"authority-missing/{case}"] if case else [])


def test_peers_may_trust_an_intermediate_ca_without_its_root() -> None:
    intermediate = builders.build_certificate(builders.IS_CA, issuer=FOREIGN_CA)
    trusts = Directory("", texts=builders.ca_texts(peers=intermediate)).trusts() or {}
    certificate = unmanaged(PEERS, intermediate)
    assert cases_of(check_certificates_stay_accepted([certificate], trusts, "/pki")) == []


@pytest.mark.parametrize(
    ("path", "is_refused"),
    [(f"{AUTOBASE}/server.crt", True), (f"{AUTOBASE}/member.crt", False), (f"{KUBEADM}/server.crt", False)],
)
def test_only_a_certificate_that_the_run_overwrites_needs_its_key_beside_it(path: str, is_refused: bool) -> None:
    certificate = unmanaged(CLIENTS, CLIENT_CA, path=path, key_path="/etc/ssl/private/etcd.key")
    refusals = check_certificates_keep_their_keys([builders.tls_spec()], [certificate])
    assert cases_of(refusals) == (["variable-invalid/tls-key"] if is_refused else [])


def test_certificates_of_a_packages_unused_server_do_not_count(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path)
    observed = cluster.observe()
    unused = dataclasses.replace(observed["etcd1"].data, unused=True)
    observed["etcd1"] = dataclasses.replace(observed["etcd1"], data=unused)
    assert {certificate.host for certificate in unmanaged_certificates(cluster.specs, observed)} == {"etcd2", "etcd3"}


def test_a_rotation_and_a_revocation_wait_for_the_replacement_of_the_certificates(tmp_path: Path) -> None:
    cluster = FormerCluster(tmp_path / "pki")
    cluster.hand_over(cluster.authority, "ca")
    assert any(mentions(note, "etcd_tls_new_authority") for note in cluster.plan(new_authority=True).notes)

    cluster.set(revoked_certificates=("01",))
    with pytest.raises(PlanRefused) as refused:
        cluster.plan()
    assert mentions(refused.value.remedy, "without", "etcd_revoked_certificates")
    cluster.set(revoked_certificates=())
    cluster.run()
    cluster.set(revoked_certificates=("01",))
    cluster.run(new_authority=True)
    assert {listed.serial_numbers for listed in cluster.revocation_lists.values()} == {("01",)}
