# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and format the serial numbers of certificates as OpenSSL prints them."""

from __future__ import annotations

import re
import typing as t

from ...module_utils._core.formats.certificate import SERIAL_NUMBER_LIMIT

_SERIAL_NUMBER = re.compile(r"(?:serial=)?([0-9a-f]+|[0-9a-f]{2}(?::[0-9a-f]{2})+)", re.IGNORECASE)


def format_serial_number(number: int) -> str:
    """Format a serial number like ``openssl x509 -serial``, in whole bytes."""
    digits = f"{number:X}"
    return digits.zfill(len(digits) + len(digits) % 2)


def parse_serial_number(text: str) -> str:
    """Normalize a serial number from ``openssl x509 -serial`` or ``openssl x509 -text``.

    :raises ValueError: the text is not a serial number that RFC 5280 allows.
    """
    match = _SERIAL_NUMBER.fullmatch(text.strip())
    number = int(match[1].replace(":", ""), 16) if match else 0
    if not 0 < number < SERIAL_NUMBER_LIMIT:
        raise ValueError(f"{text!r} is not a serial number")
    return format_serial_number(number)


def parse_serial_numbers(texts: t.Iterable[str]) -> frozenset[str]:
    """Normalize the items of ``etcd_revoked_certificates``.

    :raises ValueError: an item is not a serial number.
    """
    return frozenset(map(parse_serial_number, texts))
