# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read PEM files as etcd does, and recognize what etcd certainly cannot parse. This module does no I/O.

OpenSSL cannot decide this, because it rejects files that Go accepts, such as short keys or a damaged second block.
"""

from __future__ import annotations

import base64
import re
import typing as t

_BLOCK = re.compile(
    rb"^-----BEGIN (.*)-----[ \t]*\r?\n"
    rb"((?:(?!-----END |.*-----BEGIN ).*\n)*)"
    rb"-----END \1-----[ \t]*(?:\r?\n|\Z)",
    re.MULTILINE,
)
# Unlike _BLOCK, this also matches keys that are indented or cut off, because such keys are still secrets.
_PRIVATE_KEY = re.compile(r"-----BEGIN ([A-Z ]*PRIVATE KEY)-----.*?(?:-----END \1-----|\Z)", re.DOTALL)
_CERTIFICATE_BEGIN, _CERTIFICATE_END = "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"
_TEXT_BEFORE_MARKER = re.compile(f"(?<=.)(?={_CERTIFICATE_BEGIN}|{_CERTIFICATE_END})")
_TEXT_AFTER_MARKER = re.compile(rf"(?:(?<={_CERTIFICATE_BEGIN})|(?<={_CERTIFICATE_END}))(?!\r?\n|\Z)")
_HEADERS = re.compile(rb"\A(?:[^:\n]*:.*\n)*")
_BASE64 = re.compile(rb"[A-Za-z0-9+/]*={0,2}")  # Python's decoder accepts further padding
_PUBLIC_LABELS = ("CERTIFICATE", "PUBLIC KEY")
_SEQUENCE_TAG = b"\x30"
_LONG_LENGTH_FLAG = 0x80
# In the DER encoding of a private key, RSA's modulus follows the version, and an EC key ends with its public point.
_RSA_MODULUS = re.compile(rb"\x02\x01\x00\x02(?:\x81.|\x82..)(.{64})", re.DOTALL)
_EC_POINT = re.compile(rb"\xa1\x81?.\x03\x81?.\x00(\x04.{64,132})\Z", re.DOTALL)


class Block(t.NamedTuple):
    """A PEM block with its ``label``, such as ``CERTIFICATE``, and its decoded content."""

    label: str
    der: bytes


def parse_blocks(content: bytes) -> list[Block]:
    """Return the PEM blocks of a file. Like Go, skip everything else, including blocks that are not valid Base64."""
    blocks = []
    for label, body in _BLOCK.findall(content):
        data = _HEADERS.sub(b"", body)
        has_only_headers = bool(body) and not data
        encoded = data.translate(None, b" \t\r\n")
        if _BASE64.fullmatch(encoded) and len(encoded) % 4 == 0 and not has_only_headers:
            blocks.append(Block(label.decode("latin-1"), base64.b64decode(encoded)))
    return blocks


def list_certificates(content: bytes) -> list[bytes]:
    """Return the DER encoding of each certificate that etcd finds in a file."""
    return [block.der for block in parse_blocks(content) if block.label == "CERTIFICATE"]


def first_certificate(content: bytes) -> bytes:
    """Return the DER encoding of the certificate that a server presents from a file, or ``b""`` if there is none."""
    return next(iter(list_certificates(content)), b"")


def has_skipped_certificate(text: str) -> bool:
    """Return whether a file has a certificate block that etcd would skip without an error."""
    return len(list_certificates(text.encode(errors="replace"))) < text.count(_CERTIFICATE_END)


def separate_certificate_markers(text: str) -> str:
    """Put the markers of certificates on lines of their own, which makes indented or joined certificates readable."""
    return _TEXT_AFTER_MARKER.sub("\n", _TEXT_BEFORE_MARKER.sub("\n", text))


def is_pem(text: str) -> bool:
    """Return whether content looks like PEM that etcd can read: its first ``-----BEGIN`` starts a line."""
    before, begins, _rest = text.partition("-----BEGIN ")
    return bool(begins) and (not before or before.endswith("\n"))


def without_private_keys(text: str) -> str:
    """Return a file's content without private keys, which some tools keep in the same file as the certificate.

    A placeholder replaces each key, so that the result differs from a file that never had a key.
    """
    return _PRIVATE_KEY.sub("(private key)", text)


def is_complete(der: bytes) -> bool:
    """Return whether data starts with a DER sequence, and has all the bytes that the sequence announces."""
    return len(der) >= 2 and der.startswith(_SEQUENCE_TAG) and len(der) >= _announced_bytes(der)


def _announced_bytes(der: bytes) -> int:
    """Return the size of the first DER element, including its header."""
    if der[1] < _LONG_LENGTH_FLAG:
        return 2 + der[1]
    header_bytes = 2 + der[1] - _LONG_LENGTH_FLAG
    return header_bytes + int.from_bytes(der[2:header_bytes], "big")


def _find_trailing_data_fault(certificates: t.Iterable[bytes]) -> str:
    """Return the fault that data follows a complete certificate in its block, which Go rejects, or an empty string."""
    if all(len(der) == _announced_bytes(der) for der in certificates):
        return ""
    return (
        "has a certificate that is followed by other data, such as OpenSSL's trust settings "
        "(convert each certificate with `openssl x509 -in FILE`)"
    )


def find_certificate_fault(content: bytes) -> str:
    """Return why a file is not usable as a certificate, or an empty string."""
    der = first_certificate(content)
    return _find_trailing_data_fault([der]) if is_complete(der) else "has no valid certificate in PEM format"


def find_key_fault(content: bytes) -> str:
    """Return why a file is not usable as a private key, or an empty string."""
    keys = [block for block in parse_blocks(content) if block.label.endswith("PRIVATE KEY")]
    is_usable = bool(keys) and is_complete(keys[0].der) and not keys[0].label.startswith("ENCRYPTED")
    return "" if is_usable else "has no valid, unencrypted private key in PEM format"


def find_ca_fault(content: bytes, *, may_be_empty: bool) -> str:
    """Return why a file is not usable as a list of trusted CAs, or an empty string."""
    blocks = parse_blocks(content)
    if not all("CERTIFICATE" in block.label and is_complete(block.der) for block in blocks):
        return "has a PEM block that is not a valid certificate"
    if any(block.label.endswith("REQUEST") for block in blocks):
        return "has a certificate request, but may only contain certificates"
    if blocks or may_be_empty:
        return _find_trailing_data_fault(block.der for block in blocks)
    if _CERTIFICATE_END.encode() in content:
        return "has no certificate in PEM format that etcd can read (each BEGIN and END marker needs its own line)"
    return "has no certificate in PEM format"


def find_revocation_list_fault(content: bytes) -> str:
    """Return why a file is not usable as a certificate revocation list, or an empty string."""
    encodings = [content, *(block.der for block in parse_blocks(content))]
    return "" if any(map(is_complete, encodings)) else "has no valid certificate revocation list"


def are_different_keys(private_key: bytes, public_key: bytes) -> bool:
    """Return whether a public key or certificate certainly does not belong to an RSA or EC private key.

    Both arguments are the content of PEM files.
    """
    private = next((block.der for block in parse_blocks(private_key) if block.label.endswith("PRIVATE KEY")), b"")
    public = next((block.der for block in parse_blocks(public_key) if block.label.endswith(_PUBLIC_LABELS)), b"")
    public_part = _RSA_MODULUS.search(private) or _EC_POINT.search(private)
    return public_part is not None and is_complete(public) and public_part.group(1) not in public
