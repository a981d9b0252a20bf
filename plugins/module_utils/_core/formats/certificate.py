# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read single fields of certificates and revocation lists in DER format. This module does no I/O.

Python has no public parser for certificates, and hosts need not have the package ``cryptography``.
"""

from __future__ import annotations

import datetime as dt
import typing as t

SERIAL_NUMBER_LIMIT = 2**159  # a serial number is a signed integer of at most 20 bytes

_INTEGER_TAG = 0x02
_VERSION_TAG = 0xA0
_EXTENSIONS_TAG = 0xA3
_DNS_NAME_TAG = 0x82
_KEY_IDENTIFIER_TAG = 0x80
_SEQUENCE_TAG = 0x30
_UTC_TIME_TAG = 0x17
_COMMON_NAME_OID = b"\x55\x04\x03"  # 2.5.4.3
_ALTERNATIVE_NAMES_OID = b"\x55\x1d\x11"  # 2.5.29.17
_SUBJECT_KEY_OID = b"\x55\x1d\x0e"  # 2.5.29.14
_AUTHORITY_KEY_OID = b"\x55\x1d\x23"  # 2.5.29.35


class Certificate(t.NamedTuple):
    """The subject's common name, which may be empty, and the end of a certificate's validity."""

    common_name: str
    not_after: dt.datetime


def parse_certificate(der: bytes) -> Certificate:
    """Parse a certificate, without verifying it.

    :raises ValueError: the data is not a certificate.
    """
    try:
        _issuer, validity, subject = _read_fields(der)
        _not_before, not_after = _der_elements(validity)
        attributes = [_contents(attribute) for group in _contents(subject) for attribute in _contents(group)]
        names = [value.decode("utf-8", "replace") for oid, value in attributes if oid == _COMMON_NAME_OID]
        return Certificate(names[-1] if names else "", _parse_time(*not_after))
    except (IndexError, ValueError) as error:
        raise ValueError("there is no valid certificate") from error


def has_wildcard_for(der: bytes, host: str) -> bool:
    """Return whether a certificate's alternative names include the wildcard for the first label of a name.

    Unlike OpenSSL, Go accepts wildcards such as ``*.internal``, and wildcards for names with underscores.
    """
    _label, dot, domain = host.rstrip(".").lower().partition(".")
    try:
        return bool(dot) and f"*.{domain}".encode() in (name.lower() for name in _list_dns_names(der))
    except (IndexError, ValueError):
        return False


def names_as_issuer(der: bytes, ca_der: bytes) -> bool:
    """Return whether a certificate has a CA's name as its issuer, and names no other key. No signature is verified."""
    try:
        authority = _find_extension(der, _AUTHORITY_KEY_OID)
        named_key = dict(_der_elements(authority)).get(_KEY_IDENTIFIER_TAG)
        ca_key = _find_extension(ca_der, _SUBJECT_KEY_OID)
        names_other_key = named_key and ca_key and named_key != ca_key
        return _read_fields(der).issuer == _read_fields(ca_der).subject and not names_other_key
    except (IndexError, ValueError):
        return False


def is_version_1_revocation_list(der: bytes) -> bool:
    """Return whether a revocation list certainly has version 1, which starts with an algorithm instead of a version."""
    try:
        return _contents(_contents(der)[0])[0][0] == _SEQUENCE_TAG
    except (IndexError, ValueError):
        return False


def list_revoked_serial_numbers(der: bytes) -> frozenset[int]:
    """Return the serial numbers in a revocation list of version 2, without verifying its signature.

    :raises ValueError: the data is not such a list.
    """
    try:
        (signed,) = _contents(der)
        fields, _algorithm, _signature = _contents(signed)
        (version_tag, _version), _algorithm_again, _issuer, *rest = _der_elements(fields)
        entries = [entry for tag, content in rest if tag == _SEQUENCE_TAG for entry in _contents(content)]
        numbers = frozenset(int.from_bytes(_contents(entry)[0], "big", signed=True) for entry in entries)
    except (IndexError, ValueError) as error:
        raise ValueError("there is no valid revocation list") from error
    if version_tag != _INTEGER_TAG:
        raise ValueError("the revocation list does not have version 2")
    return numbers


class _Fields(t.NamedTuple):
    """The DER content of some fields of a certificate."""

    issuer: bytes
    validity: bytes
    subject: bytes


def _read_fields(der: bytes) -> _Fields:
    (signed,) = _contents(der)
    fields = [content for tag, content in _der_elements(_contents(signed)[0]) if tag != _VERSION_TAG]
    _serial_number, _algorithm, issuer, validity, subject = fields[:5]
    return _Fields(issuer, validity, subject)


def _list_dns_names(der: bytes) -> list[bytes]:
    """Return the DNS names among a certificate's alternative names."""
    return [name for tag, name in _der_elements(_find_extension(der, _ALTERNATIVE_NAMES_OID)) if tag == _DNS_NAME_TAG]


def _find_extension(der: bytes, wanted_oid: bytes) -> bytes:
    """Return the content of an extension's value, or ``b""`` if the certificate lacks the extension."""
    fields = dict(_der_elements(_contents(_contents(der)[0])[0]))
    extensions = _contents(_contents(fields[_EXTENSIONS_TAG])[0]) if _EXTENSIONS_TAG in fields else []
    for oid, *_is_critical, value in map(_contents, extensions):
        if oid == wanted_oid:
            return _contents(value)[0]
    return b""


def _parse_time(tag: int, content: bytes) -> dt.datetime:
    """Parse a time. Years with two digits are between 1950 and 2049 (RFC 5280)."""
    text = content.decode("ascii")
    if tag == _UTC_TIME_TAG:
        text = ("19" if text >= "50" else "20") + text
    return dt.datetime.strptime(text, "%Y%m%d%H%M%S%z")


def _contents(data: bytes) -> list[bytes]:
    """Return the content of each top-level element in DER data."""
    return [content for _tag, content in _der_elements(data)]


def _der_elements(data: bytes) -> t.Iterator[tuple[int, bytes]]:
    """Yield the tag and the content of each top-level element in DER data."""
    while data:
        tag, length, begin = data[0], data[1], 2
        if length & 0x80:
            begin += length & 0x7F
            length = int.from_bytes(data[2:begin], "big")
        if len(data) < begin + length:
            raise ValueError("an element is cut off")
        yield tag, data[begin : begin + length]
        data = data[begin + length :]
