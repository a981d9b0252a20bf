# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Advise on settings and variables that are plain numbers with an implied unit, such as milliseconds or bytes."""

from __future__ import annotations

import re
import typing as t

_DAY_MILLISECONDS = 24 * 3600 * 1000
_MILLISECONDS_BY_SUFFIX = {
    "ms": 1,
    **dict.fromkeys(("s", "sec"), 1000),
    **dict.fromkeys(("m", "min"), 60 * 1000),
    "h": 3600 * 1000,
    "d": _DAY_MILLISECONDS,
    "y": 365 * _DAY_MILLISECONDS,
}
# etcd's documentation writes GB for 2**30 bytes.
_BYTES_BY_SUFFIX = {
    "b": 1,
    **{prefix + rest: 1024**power for power, prefix in enumerate("kmgt", 1) for rest in ("", "b", "i", "ib")},
}
_TERM = re.compile(r"([0-9]{1,20})(?:\.([0-9]{1,9}))? ?([a-z]+)")


class Unit(t.NamedTuple):
    """The implied unit of a number.

    :ivar name: the plural of the unit's name.
    :ivar suffix: the unit's own key in ``sizes``.
    :ivar sizes: the sizes of all units of the same dimension, by their suffixes in lower case.
    """

    name: str
    suffix: str
    sizes: t.Mapping[str, int]

    def convert(self, text: str) -> int | None:
        """Convert a quantity such as ``1m30s`` or ``8GiB`` to this unit, or return ``None`` without an exact result."""
        text = text.strip().lower()
        terms = _TERM.findall(text)
        if not terms or _TERM.sub("", text) or any(suffix not in self.sizes for *_number, suffix in terms):
            return None
        # Integers keep the result exact.
        billionths = sum(int(whole + decimals.ljust(9, "0")) * self.sizes[suffix] for whole, decimals, suffix in terms)
        number, remainder = divmod(billionths, 10**9 * self.sizes[self.suffix])
        return None if remainder else number


MILLISECONDS = Unit("milliseconds", "ms", _MILLISECONDS_BY_SUFFIX)
SECONDS = Unit("seconds", "s", _MILLISECONDS_BY_SUFFIX)
YEARS = Unit("years", "y", _MILLISECONDS_BY_SUFFIX)
BYTES = Unit("bytes", "b", _BYTES_BY_SUFFIX)
MEBIBYTES = Unit("MiB", "mib", _BYTES_BY_SUFFIX)

UNIT_BY_SETTING = {
    "auth-token-ttl": SECONDS,
    "bootstrap-defrag-threshold-megabytes": MEBIBYTES,
    "election-timeout": MILLISECONDS,
    "experimental-bootstrap-defrag-threshold-megabytes": MEBIBYTES,
    "heartbeat-interval": MILLISECONDS,
    "max-request-bytes": BYTES,
    "proxy-dial-timeout": MILLISECONDS,
    "proxy-failure-wait": MILLISECONDS,
    "proxy-read-timeout": MILLISECONDS,
    "proxy-refresh-interval": MILLISECONDS,
    "proxy-write-timeout": MILLISECONDS,
    "quota-backend-bytes": BYTES,
    "self-signed-cert-validity": YEARS,
}
# A smaller positive value was probably meant in a larger unit.
SMALLEST_PLAUSIBLE_VALUES = {
    "auth-token-ttl": 10,
    "election-timeout": 100,
    "heartbeat-interval": 10,
    "max-request-bytes": 16 * 2**10,
    "quota-backend-bytes": 2**20,
}
_ENDINGS_OF_VARIABLES_IN_SECONDS = ("_delay", "_timeout", "_ttl", "_wait")


def unit_of_variable(name: str) -> Unit | None:
    """Return the unit of a role's integer variable, or ``None`` for a count or a port."""
    return SECONDS if name.endswith(_ENDINGS_OF_VARIABLES_IN_SECONDS) else None


def advise_on_number(text: str, unit: Unit) -> str:
    """Return the remedy for a value that should be a plain number in this unit."""
    number = unit.convert(text)
    if number is None:
        return f"Write a whole number of {unit.name}, without a unit."
    return f"Write the number of {unit.name}: {number}."
