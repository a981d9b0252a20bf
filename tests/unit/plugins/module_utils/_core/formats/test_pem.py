# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats import pem

CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----"


@pytest.mark.parametrize("ending", ["", "\n", " \t\r\n", "\ntext"])
def test_a_ca_file_needs_no_final_newline(ending: str) -> None:
    assert not pem.find_ca_fault((CERTIFICATE + ending).encode(), may_be_empty=False)


@pytest.mark.parametrize("ending", [CERTIFICATE, '"\n', "\r"])
def test_text_after_the_end_marker_hides_a_certificate_until_it_is_separated(ending: str) -> None:
    text = CERTIFICATE + ending
    assert pem.find_ca_fault(text.encode(), may_be_empty=False)
    assert pem.find_certificate_fault(text.encode())
    assert not pem.has_skipped_certificate(pem.separate_certificate_markers(text))


def block(label: str, der: bytes) -> bytes:
    return f"-----BEGIN {label}-----\n{base64.b64encode(der).decode()}\n-----END {label}-----\n".encode()


@pytest.mark.parametrize("der", [b"\x30\x00", b"\x30\x81\x80" + bytes(128)])
@pytest.mark.parametrize(
    ("label", "trailing_data", "is_usable"),
    [
        ("X509 CERTIFICATE", b"", True),
        ("TRUSTED CERTIFICATE", b"", True),
        ("TRUSTED CERTIFICATE", b"\x30\x00", False),
        ("CERTIFICATE", b"\x00", False),
        ("CERTIFICATE REQUEST", b"", False),
        ("NEW CERTIFICATE REQUEST", b"", False),
    ],
)
def test_each_block_of_a_ca_file_must_be_exactly_one_certificate(
    der: bytes, label: str, trailing_data: bytes, is_usable: bool
) -> None:
    content = block("CERTIFICATE", der) + block(label, der + trailing_data)
    assert (not pem.find_ca_fault(content, may_be_empty=False)) == is_usable
    assert not pem.find_certificate_fault(content), "etcd parses only the first certificate of a server"


def test_no_data_may_follow_the_certificate_of_a_server() -> None:
    assert "openssl x509" in pem.find_certificate_fault(block("CERTIFICATE", b"\x30\x00\x00"))
