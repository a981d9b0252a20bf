# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test reading a company's CA certificate and key in the formats that Windows and other tools export."""

from __future__ import annotations

import base64
import datetime as dt
import typing as t
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519
from cryptography.hazmat.primitives.serialization.pkcs7 import serialize_certificates

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.pem import is_pem
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import CLIENTS, Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.formats import to_text
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import error_pattern

NOW = dt.datetime.now(dt.timezone.utc)
COMPANY = certificates.generate_ca("Büro", NOW)
CERTIFICATE, KEY = certificates.serialize_ca(COMPANY)


def pkcs7(text: str) -> bytes:
    """Convert certificates to PKCS #7 in PEM form (``.p7b``). The format has no keys, so a key stays unchanged."""
    if "PRIVATE KEY" in text:
        return text.encode()
    own = certificates.read_certificates(text)
    return serialize_certificates(list(own), serialization.Encoding.PEM)


def binary(text: str) -> bytes:
    return base64.b64decode("".join(line for line in text.splitlines() if not line.startswith("-----")))


FORMATS: dict[str, t.Callable[[str], bytes]] = {
    "DER": binary,
    "UTF-16": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "UTF-16 big endian": lambda text: b"\xfe\xff" + text.encode("utf-16-be"),
    "UTF-16 without a mark": lambda text: text.encode("utf-16-le"),
    "UTF-8 with a mark": lambda text: text.encode("utf-8-sig"),
    "PKCS #7 as text": pkcs7,
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "a comment in Latin-1": lambda text: "# für das Büro\n".encode("latin-1") + text.encode(),
    "openssl -text": lambda text: f"Certificate:\n    Data:\n        Version: 3 (0x2)\n{text}".encode(),
    "indentation": lambda text: "".join(f"    {line}\n" for line in text.splitlines()).encode(),
}
# Of a key, OpenSSL reads what is at the beginning of a line.
OF_KEYS = [name for name in FORMATS if name != "indentation"]


@pytest.mark.parametrize("name", FORMATS)
def test_a_ca_is_read_in_each_format_from_files_and_variables(tmp_path: Path, name: str) -> None:
    convert = FORMATS[name]
    (tmp_path / "accepted").mkdir()
    (tmp_path / "ca.crt").write_bytes(convert(CERTIFICATE))
    (tmp_path / "ca.key").write_bytes(convert(KEY) if name in OF_KEYS else KEY.encode())
    (tmp_path / "accepted" / "company.CER").write_bytes(convert(CERTIFICATE))
    directory = Directory(str(tmp_path))
    directory.apply(Update("etcd"), NOW)
    trust = (directory.trusts() or {})[CLIENTS]
    assert trust.text == CERTIFICATE
    assert directory.authority(CLIENTS, NOW).certificate == COMPANY.certificate

    write_operator_files(directory, ["https://192.0.2.1:2379"], NOW)
    assert is_pem((tmp_path / "ca.crt").read_text(errors="replace")), "applications and etcdctl read the file"

    texts = {file: (tmp_path / file).read_bytes() for file in ("peer-ca.crt", "peer-ca.key")}
    texts["ca.crt"] = convert(CERTIFICATE)
    read = {file: data.decode("utf-8", "surrogateescape") for file, data in texts.items()}  # as lookup('file') does
    assert (Directory("", texts=read).trusts() or {})[CLIENTS].text == CERTIFICATE


@pytest.mark.parametrize(
    "data",
    [b"x", b"\x30\x82\x01\x00junk", b"\xff\xfe", binary(KEY), (CERTIFICATE.replace("M", "?") + CERTIFICATE).encode()],
    ids=["text", "DER", "mark", "key", "damaged block"],
)
@pytest.mark.parametrize("name", ["ca.crt", "accepted/company.crt"])
def test_a_file_without_a_certificate_is_refused_with_its_path(tmp_path: Path, name: str, data: bytes) -> None:
    directory = Directory(str(tmp_path))
    directory.apply(Update("etcd"), NOW)
    (tmp_path / "accepted").mkdir()
    (tmp_path / name).write_bytes(data)
    with pytest.raises(InvalidInput, match=error_pattern("authority/no-certificate")) as caught:
        directory.trusts()
    assert f"{tmp_path}/{name}" in caught.value.message


@pytest.mark.parametrize(
    ("key", "key_format"),
    [
        (COMPANY.key, serialization.PrivateFormat.TraditionalOpenSSL),
        (ed25519.Ed25519PrivateKey.generate(), serialization.PrivateFormat.PKCS8),
    ],
    ids=["P-256 in SEC 1", "Ed25519"],
)
def test_a_der_key_of_less_than_128_bytes_is_converted(key: t.Any, key_format: serialization.PrivateFormat) -> None:
    data = key.private_bytes(serialization.Encoding.DER, key_format, serialization.NoEncryption())
    assert to_text(data) == certificates.key_text(key)


@pytest.mark.parametrize("line_end", ["\n", "\r", " "])
def test_certificates_are_read_from_joined_lines(line_end: str) -> None:
    joined = CERTIFICATE.strip().replace("\n", line_end) * 2
    assert certificates.read_certificates(to_text(joined.encode())) == (COMPANY.certificate,) * 2


def test_text_that_starts_like_der_stays_text() -> None:
    text = f"0 s:CN = Büro\n{CERTIFICATE}"
    assert to_text(text.encode()) == to_text(text.encode("utf-16-le")) == text
