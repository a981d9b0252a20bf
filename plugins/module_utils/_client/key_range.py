# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert key ranges and values between the user's notation and etcd's API. This module does no I/O."""

from __future__ import annotations

import base64
import binascii
import json
import typing as t

from .._core.errors import InvalidInput
from .._core.limits import parse_json

_OPEN = b"\0"
_PRINTED_OPEN_END = ", <open ended>"


class KeyRange(t.NamedTuple):
    """The keys from ``first`` up to but excluding ``end``.

    If ``end`` is empty, the range is the single key ``first``. If ``end`` is a zero byte, the range has no upper limit.
    """

    first: bytes
    end: bytes = b""

    @classmethod
    def of_prefix(cls, prefix: bytes) -> KeyRange:
        """Return the range of the keys that begin with ``prefix``. ``b""`` matches all keys."""
        stem = prefix.rstrip(b"\xff")
        return cls(prefix or _OPEN, stem[:-1] + bytes((stem[-1] + 1,)) if stem else _OPEN)

    @classmethod
    def parse(cls, text: str) -> KeyRange:
        """Parse ``/key``, ``/prefix/*``, ``[/a, )``, or a range as ``etcdctl role get`` prints it.

        :raises InvalidInput: the string is empty, or the range is malformed or contains no keys.
        """
        if not text:
            raise InvalidInput("A key is empty.", remedy="Use * for all keys.")
        if text.endswith("*"):
            return cls.of_prefix(text[:-1].encode())
        # A key such as "[section]" is no range.
        if text.startswith("[") and ("," in text or "]" not in text):
            return cls._parse_range(text)
        return cls(text.encode())

    @classmethod
    def _parse_range(cls, text: str) -> KeyRange:
        """Parse a string that begins with ``[``."""
        if text.endswith(_PRINTED_OPEN_END):
            return cls(text[1 : -len(_PRINTED_OPEN_END)].encode() or _OPEN, _OPEN)
        _range, has_prefix, prefix = text[:-1].partition(") (prefix ")
        if has_prefix:
            keys = cls.of_prefix(prefix.encode())
            if text == f"[{prefix}, {keys.end.decode('utf-8', 'replace')}) (prefix {prefix})":
                return keys
        if has_prefix or "," not in text or not text.endswith(")"):
            raise InvalidInput(
                f"{text!r} is not a valid range.",
                remedy='Write each range as a quoted item of a list, such as ["[/a, /c)"], because Ansible splits a '
                "single string at its commas.",
            )
        first, end = (part.strip(" ").encode() for part in text[1:-1].split(",", 1))
        if end and end <= first:
            raise InvalidInput(
                f"The range {text} ends before it begins.",
                remedy="Put the smaller key first. For a single key, write only that key.",
            )
        return cls(first or _OPEN, b"" if end == first + _OPEN else end or _OPEN)

    @property
    def has_notation(self) -> bool:
        """Whether ``parse`` returns this range for its string, which binary keys or commas in keys can prevent."""
        try:
            return self.parse(str(self)) == (self.first or _OPEN, self.end)
        except InvalidInput:
            return False

    @property
    def request(self) -> dict[str, str]:
        """The fields ``key`` and ``range_end`` for a request in the gateway's JSON format."""
        key, end = (base64.b64encode(part).decode("ascii") for part in self)
        return {"key": key, "range_end": end}

    def covers(self, key: bytes) -> bool:
        """Return whether ``key`` is in the range, which includes ``first`` and excludes ``end``."""
        return self.first <= key and (self.end == _OPEN or key < self.end) if self.end else key == self.first

    def __str__(self) -> str:
        """Format the range in the notation that ``parse`` accepts: ``key``, ``*``, ``prefix*`` or ``[first, end)``.

        A single key that ends with ``*`` or begins with ``[`` is written as a range, because it would be ambiguous.
        """
        first, end = (part.decode("utf-8", "backslashreplace") for part in self)
        if not end and not first.endswith("*") and not first.startswith("["):
            return first
        if self == self.of_prefix(b""):
            return "*"
        if end and self == self.of_prefix(self.first):
            return f"{first}*"
        return f"[{first}, {'' if self.end == _OPEN else end or first + _OPEN.decode()})"


# --- Convert between values in playbooks and the bytes that etcd stores ---

# Earlier versions of this collection stored booleans as Python prints them.
_LEGACY_BOOLEANS = {b"True": True, b"False": False}


def to_bytes(value: t.Any) -> bytes:
    """Encode a value for etcd: a string as UTF-8, and everything else as JSON.

    :raises InvalidInput: the value cannot be encoded. The message omits the value, which may be a secret.
    """
    try:
        text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, allow_nan=False)
        return text.encode()
    except UnicodeEncodeError as error:
        raise InvalidInput("The value is not valid Unicode.", remedy="Encode it, and set base64.") from error
    except (TypeError, ValueError) as error:
        raise InvalidInput(f"The value cannot be written as JSON: {error}.") from error


def from_base64(value: t.Any) -> bytes:
    """Decode a Base64 value strictly, except for line breaks.

    :raises InvalidInput: the value is ``None``, a list or a dictionary, or is not valid Base64.
    """
    if value is None or isinstance(value, (dict, list)):
        raise InvalidInput("With base64, the value must be a string.", remedy="Remove base64 to store it as JSON.")
    try:
        return base64.b64decode("".join(str(value).splitlines()), validate=True)
    except (binascii.Error, ValueError) as error:
        raise InvalidInput(f"The value is not valid Base64: {error}.") from error


def is_stored_as(stored: bytes, value: t.Any) -> bool:
    """Return whether the stored bytes represent ``value``.

    A string must match exactly. Other values are compared as JSON, ignoring whitespace and the order of keys. The
    stored strings ``True`` and ``False``, which earlier releases wrote, count as booleans.
    """
    if isinstance(value, str):
        return stored == to_bytes(value)
    try:
        meaning = _LEGACY_BOOLEANS[stored] if stored in _LEGACY_BOOLEANS else parse_json(stored.decode())
    except ValueError:
        return False
    # Compare the JSON, because 1 == True in Python.
    return json.dumps(meaning, sort_keys=True) == json.dumps(value, sort_keys=True)
