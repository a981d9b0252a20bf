# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give the same input to different callers of a shared reader, on the controller and on hosts, which must agree."""

from __future__ import annotations

import datetime as dt
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import certificate_expiry
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import common_name, local_url
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.pem import find_certificate_fault
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.exposure import list_open_client_urls
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.server_settings import (
    CLIENT_SIDE,
    ServerSettings,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.peer_connection import peer_connection
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import _allows_anonymous_clients
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import accepts_any_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.checks.peer_tls import _trusts_peers
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates

CA = certificates.generate_ca("company", dt.datetime(2026, 1, 2, tzinfo=dt.timezone.utc))
CERTIFICATE, KEY = certificates.serialize_ca(CA)
LINES = CERTIFICATE.splitlines(keepends=True)
USABLE_FILES = {
    "plain": CERTIFICATE,
    "CRLF": CERTIFICATE.replace("\n", "\r\n"),
    "no final newline": CERTIFICATE.rstrip(),
    "after a comment": f"subject: company\n{CERTIFICATE}",
    "after the key": KEY + CERTIFICATE,
    "after a damaged block": f"{LINES[0]}???\n{LINES[-1]}{CERTIFICATE}",
}
UNUSABLE_FILES = {
    "empty": "",
    "only a key": KEY,
    "indented": "".join(f"  {line}" for line in LINES),
    "no end": "".join(LINES[:-1]),
    "cut off": "".join([*LINES[:-2], LINES[-1]]),
    "commented out": "".join(f"# {line}" for line in LINES),
}


@pytest.mark.parametrize(
    ("spelling", "is_enabled"),
    [("true", True), ("True", True), ("T", True), ("1", True), ("False", False), ("0", False), ("", False)],
)
def test_all_spellings_of_a_flag_are_understood(spelling: str, is_enabled: bool) -> None:
    peers = {"ETCD_PEER_AUTO_TLS": spelling, "ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION": spelling}
    assert _trusts_peers(peers) == is_enabled
    assert accepts_any_source(peers) == is_enabled
    assert peer_connection(peers, str).validate_certs != is_enabled
    clients = {"ETCD_CLIENT_CERT_AUTH": spelling, "ETCD_LISTEN_CLIENT_URLS": "https://192.0.2.1:2379"}
    assert _allows_anonymous_clients(clients) != is_enabled
    assert bool(list_open_client_urls(clients)) != is_enabled


@pytest.mark.parametrize(
    ("text", "urls", "local"),
    [
        ("", ("http://localhost:2379",), "http://127.0.0.1:2379"),
        ("https://a:1, http://0.0.0.0:2,", ("https://a:1", "http://0.0.0.0:2"), "http://127.0.0.1:2"),
        ("unix://socket:0", ("unix://socket:0",), ""),
    ],
)
def test_listen_urls_are_trimmed_and_have_a_default(text: str, urls: tuple[str, ...], local: str) -> None:
    environment = {"ETCD_LISTEN_CLIENT_URLS": text}
    assert ServerSettings(environment).listen_urls(CLIENT_SIDE) == urls
    assert local_url(environment) == local


@pytest.mark.parametrize("case", USABLE_FILES)
def test_a_usable_certificate_is_found(tmp_path: Path, case: str) -> None:
    path = tmp_path / "file.pem"
    path.write_text(USABLE_FILES[case])
    assert certificates.readable_certificates(USABLE_FILES[case]) == (CA.certificate,)
    assert not find_certificate_fault(path.read_bytes())
    assert certificate_expiry(str(path)) == certificates.not_after(CA.certificate).timestamp()
    assert common_name(str(path)) == certificates.common_name(CA.certificate)


@pytest.mark.parametrize("case", UNUSABLE_FILES)
def test_an_unusable_certificate_is_rejected(tmp_path: Path, case: str) -> None:
    path = tmp_path / "file.pem"
    path.write_text(UNUSABLE_FILES[case])
    assert certificates.readable_certificates(UNUSABLE_FILES[case]) == ()
    assert find_certificate_fault(path.read_bytes())
    assert certificate_expiry(str(path)) == 0
    with pytest.raises(InvalidInput):
        common_name(str(path))


def test_a_client_certificate_may_have_a_byte_order_mark(tmp_path: Path) -> None:
    path = tmp_path / "file.pem"
    path.write_text(CERTIFICATE, encoding="utf-8-sig")
    assert common_name(str(path)) == certificates.common_name(CA.certificate)
