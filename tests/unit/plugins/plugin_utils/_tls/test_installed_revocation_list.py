# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a host installs and observes the revocation list."""

from __future__ import annotations

import datetime as dt
from pathlib import Path

import pytest
from cryptography import x509

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.log_messages import list_rejected_addresses
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedRevocationList
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.access_marker import ACCESS_MARKER
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.client_access import (
    observe_loaded_revocations,
    observe_revocation_list,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.install_files import FilesRequest, install_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates

NOW = dt.datetime.now(dt.timezone.utc)
AUTHORITY = certificates.generate_ca("etcd", NOW)
LARGEST = f"{2**159 - 1:X}"


def install(config_dir: Path, *serial_numbers: str, text: str = "", check_mode: bool = False) -> bool:
    files = {"quorum-revoked.crl": text or certificates.sign_revocation_list(AUTHORITY, serial_numbers, NOW)}
    request = FilesRequest(str(config_dir / "tls"), files=files)
    return bool(install_files(request, lambda *_arguments, **_options: (1, "", ""), check_mode=check_mode)["changed"])


def test_a_growing_list_is_installed_in_der_format_and_leaves_the_marker(tmp_path: Path) -> None:
    (tmp_path / "etcd.env").touch()
    marker = tmp_path / ACCESS_MARKER
    assert install(tmp_path, "80", check_mode=True)
    assert (observe_revocation_list(str(tmp_path)), marker.exists()) == (None, False)
    assert install(tmp_path, "80")
    marker.unlink()
    assert (install(tmp_path, "80"), marker.exists()) == (False, False)
    assert (install(tmp_path, "80", LARGEST), marker.exists()) == (True, True)
    assert observe_revocation_list(str(tmp_path)) == ObservedRevocationList(("80", LARGEST))
    installed = x509.load_der_x509_crl((tmp_path / "tls/quorum-revoked.crl").read_bytes())
    assert installed.is_signature_valid(AUTHORITY.key.public_key())


def test_the_list_of_a_proxy_is_read_from_its_credentials(tmp_path: Path) -> None:
    credentials = tmp_path / "run/credentials/etcd-proxy.service"
    assert observe_loaded_revocations("etcd-proxy", str(tmp_path)) is None
    credentials.mkdir(parents=True)
    (credentials / "cert-file").touch()
    assert observe_loaded_revocations("etcd-proxy", str(tmp_path)) == ()
    install(tmp_path, "80")
    (tmp_path / "tls/quorum-revoked.crl").rename(credentials / "client-crl-file")
    assert observe_loaded_revocations("etcd-proxy", str(tmp_path)) == ("80",)


def test_a_list_never_shrinks_and_is_never_replaced_by_other_text(tmp_path: Path) -> None:
    install(tmp_path, "01", "02")
    with pytest.raises(Refused):
        install(tmp_path, "01", "03")
    for text in ("x", certificates.to_pem(AUTHORITY.certificate)):
        with pytest.raises(InvalidInput):
            install(tmp_path, text=text)
    assert observe_revocation_list(str(tmp_path)) == ObservedRevocationList(("1", "2"))


@pytest.mark.parametrize("length", [0, 40])
def test_a_damaged_list_is_unusable_and_is_replaced(tmp_path: Path, length: int) -> None:
    install(tmp_path, "01")
    path = tmp_path / "tls/quorum-revoked.crl"
    path.write_bytes(path.read_bytes()[:length])
    assert observe_revocation_list(str(tmp_path)) == ObservedRevocationList(is_usable=False)
    assert install(tmp_path)
    assert observe_revocation_list(str(tmp_path)) == ObservedRevocationList()


def test_only_clients_without_a_trusted_certificate_count_as_rejected() -> None:
    unknown = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
    log = [
        f'{{"msg":"rejected connection{port}","remote-addr":"{address}","server-name":"","error":"{error}"}}'
        for port, address, error in (
            (" on client endpoint", "192.0.2.1:4000", unknown),
            ("", "[2001:db8::1]:4000", "tls: client didn't provide a certificate"),
            (" on client endpoint", "192.0.2.2:4000", "EOF"),
            (" on peer endpoint", "192.0.2.3:4000", unknown),
        )
    ]
    log.append(f'I | embed: rejected connection from "192.0.2.4:4000" (error "{unknown}", ServerName "")')
    assert list_rejected_addresses(log) == ("192.0.2.1", "192.0.2.4", "2001:db8::1")
