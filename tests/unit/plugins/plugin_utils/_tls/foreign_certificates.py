# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates and verifies certificates that the collection has not issued."""

from __future__ import annotations

import functools
import subprocess
import typing as t
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa

from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR
from ansible_collections.quorum.etcd.tests.unit.support.openssl import openssl

CA, IDENTIFIER = "basicConstraints=critical,CA:TRUE", "subjectKeyIdentifier=hash"


def verify(tmp_path: Path, certificate: str, authority: certificates.SigningCA, *purpose: str) -> str:
    """Return the error output of ``openssl verify``, or an empty string if the certificate is valid."""
    (tmp_path / "ca").write_text(certificates.to_pem(authority.certificate))
    (tmp_path / "leaf").write_text(certificate)
    command = ["openssl", "verify", "-x509_strict", "-CAfile", "ca", "-untrusted", "leaf", *purpose, "leaf"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stderr


def authority_of_openssl(
    path: Path, *extensions: str, key: str = "P-256", strings: str = "utf8only", serial: int = 1, name: str = "/CN=ca"
) -> tuple[str, str]:
    """Create a CA with openssl, and return its certificate and key as text. An existing key is reused."""
    lines = ["[req]", "distinguished_name=name", "x509_extensions=own", f"string_mask={strings}", "[name]", "[own]"]
    (path / "cnf").write_text("\n".join([*lines, *extensions, ""]))
    if not (path / "ca.key").exists():
        kind = [key] if key in ("ed448", "RSA-PSS") else ["EC", "-pkeyopt", f"ec_paramgen_curve:{key}"]
        kind = ["RSA", "-pkeyopt", f"rsa_keygen_bits:{key}"] if key.isdigit() else kind
        openssl(path, "genpkey", "-out", "ca.key", "-algorithm", *kind)
    command = ["req", "-x509", "-config", "cnf", "-key", "ca.key", "-days", "3000", "-subj", name]
    openssl(path, *command, "-set_serial", str(serial), "-out", "ca.crt")
    return (path / "ca.crt").read_text(), (path / "ca.key").read_text()


def authority_with(key: t.Any, name: str = "etcd-ca") -> certificates.SigningCA:
    """Return another tool's CA, with the given key and a key identifier that the collection would not compute."""
    own = certificates._Identity(
        certificates.generate_ca(name, NOW).certificate.subject,
        key.public_key(),
        x509.SubjectKeyIdentifier(b"\1" * 20),
    )
    return certificates.SigningCA(certificates._build_ca_certificate(own, own, key, NOW, 10 * YEAR), key)


@functools.cache
def rsa_key(_name: str = "") -> rsa.RSAPrivateKey:
    """Return an RSA key, cached by name because generating a key takes longer than most tests."""
    return rsa.generate_private_key(65537, 2048)
