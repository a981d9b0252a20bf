# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ValidationError
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls_settings import describe_faults
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.cipher_suites import list_cipher_suite_faults
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import own_certificates
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import Cluster
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

RSA, ECDSA = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"


def check(cluster: Cluster, *suites: str) -> list[ValidationError]:
    cluster.set(settings={"cipher-suites": list(suites)})
    return describe_faults(list_cipher_suite_faults(cluster.plan().specs, cluster.observe()))


@pytest.mark.parametrize("exists", [False, True])
def test_the_collections_certificates_need_an_ecdsa_suite(exists: bool, tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    if exists:
        cluster.run()
    tried(
        lambda: check(cluster, RSA),
        lambda: check(cluster, RSA, ECDSA),
        mentions=["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"],
    )


def test_a_cluster_without_tls_needs_no_suite(tmp_path: Path) -> None:
    assert check(Cluster(tmp_path, tls="false"), RSA) == []


def test_the_users_rsa_certificate_needs_an_rsa_suite() -> None:
    key = rsa.generate_private_key(65537, 2048).public_key()
    public = key.public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()
    host = own_certificates.observed(
        certificates.sign(own_certificates.AUTHORITY, public, ["etcd1.example.com"], own_certificates.NOW)
    )

    def errors_with(suite: str) -> list[ValidationError]:
        spec = dataclasses.replace(
            own_certificates.SPEC, settings={**own_certificates.SETTINGS, "cipher-suites": suite}
        )
        return describe_faults(list_cipher_suite_faults([spec], {spec.host: host}))

    assert [RSA in error.remedy for error in errors_with(ECDSA)] == [True]
    assert not errors_with(RSA)


@pytest.mark.parametrize(("running_certificate", "is_error"), [("/pki/server.crt", False), ("/pki/old.crt", True)])
def test_a_running_servers_list_is_an_error_once_its_certificate_changes(
    running_certificate: str, is_error: bool
) -> None:
    host = own_certificates.observed(own_certificates.signed(), running=True)
    assert host.process is not None
    environment = dict(host.running, ETCD_CERT_FILE=running_certificate, ETCD_CIPHER_SUITES=RSA)
    host = dataclasses.replace(host, process=dataclasses.replace(host.process, environment=environment))
    spec = dataclasses.replace(own_certificates.SPEC, settings={**own_certificates.SETTINGS, "cipher-suites": RSA})
    (fault,) = list_cipher_suite_faults([spec], {spec.host: host})
    assert fault.has_new_certificate == is_error
