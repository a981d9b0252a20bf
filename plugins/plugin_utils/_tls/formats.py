# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert certificate and key files from other formats and encodings to PEM. This module does no I/O."""

from __future__ import annotations

import base64
import contextlib
import json
import re
import typing as t

from ...module_utils._core.formats.pem import separate_certificate_markers
from . import certificates
from .acceptance import without_serial_number_warning

with contextlib.suppress(ImportError):  # see the same import in certificates.py
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import serialization
    from cryptography.hazmat.primitives.serialization import pkcs7

# A DER sequence starts with 0x30 and its length. Below 128 bytes, the length is a single byte that could also be text.
# Only private keys are that short, and they continue with their version, an integer of one byte.
_DER = re.compile(rb"\x30(?:[\x80-\x84]|[\x00-\x7f]\x02\x01)")
_PKCS7 = re.compile(r"-----BEGIN (PKCS7|PKCS #7 SIGNED DATA|CMS)-----([^-]+)-----END \1-----")


def to_text(data: bytes) -> str:
    """Decode a certificate or key file to a string, and convert DER and PKCS #7 content to PEM.

    Windows exports these binary formats, and writes text as UTF-16. Undecodable bytes are replaced, because a comment
    may be in any encoding.
    """
    if _DER.match(data):
        return _from_der(data)
    text = data.decode(json.detect_encoding(data), errors="replace")
    return separate_certificate_markers(_PKCS7.sub(_from_pkcs7, text))


def _from_pkcs7(block: re.Match[str]) -> str:
    """Convert a matched PKCS #7 block to PEM certificates, or return the block unchanged if it does not hold DER."""
    try:
        data = base64.b64decode(block[2])
    except ValueError:
        return block[0]
    return _from_der(data) if _DER.match(data) else block[0]


def _from_der(data: bytes) -> str:
    """Convert a DER certificate, PKCS #7 bundle or unencrypted private key to PEM.

    Any other data is decoded as Latin-1, so that parsing it fails later with a proper message.
    """
    loaders: tuple[t.Callable[[], str], ...] = (
        lambda: certificates.to_pem(x509.load_der_x509_certificate(data)),
        lambda: "".join(map(certificates.to_pem, pkcs7.load_der_pkcs7_certificates(data))),
        lambda: certificates.key_text(serialization.load_der_private_key(data, None)),
    )
    for load in loaders:
        with contextlib.suppress(ValueError, TypeError, UnsupportedAlgorithm), without_serial_number_warning():
            return load()
    return data.decode("latin-1")
