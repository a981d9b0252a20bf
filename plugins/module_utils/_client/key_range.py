# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ranges of keys, and values, as etcd's API and people have them. Pure."""

from __future__ import annotations

import base64
import binascii
import json
import typing as t

from .._core.errors import InvalidInput

_OPEN = b"\0"


class KeyRange(t.NamedTuple):
    """The keys from ``first`` to before ``end``; with a zero byte as ``end`` all that follow, without it one key."""

    first: bytes
    end: bytes = b""

    @classmethod
    def of_prefix(cls, prefix: bytes) -> KeyRange:
        """The keys that begin with ``prefix``; all keys for ``b""``."""
        stem = prefix.rstrip(b"\xff")
        return cls(prefix or _OPEN, stem[:-1] + bytes((stem[-1] + 1,)) if stem else _OPEN)

    @classmethod
    def parse(cls, text: str) -> KeyRange:
        """``/key``, ``/prefix/*``, or as etcdctl prints ranges: ``[/a, /c)`` ends before /c, and ``[/a, )`` never.

        :raises InvalidInput: it has no keys.
        """
        if text.startswith("[") and text.endswith(")") and "," in text:
            first, end = (part.strip(" ").encode() for part in text[1:-1].split(",", 1))
            if end and end <= first:
                raise InvalidInput(
                    f"The range {text} ends before it begins.",
                    remedy="Put the smaller key first. For a single key, write only that.",
                )
            return cls(first or _OPEN, b"" if end == first + _OPEN else end or _OPEN)
        if not text:
            raise InvalidInput("A key is empty.", remedy="Use * for all keys.")
        return cls.of_prefix(text[:-1].encode()) if text.endswith("*") else cls(text.encode())

    @property
    def request(self) -> dict[str, str]:
        """As a part of requests in the JSON format of etcd's gateway."""
        key, end = (base64.b64encode(part).decode("ascii") for part in self)
        return {"key": key, "range_end": end}

    def covers(self, key: bytes) -> bool:
        """Whether it has a key."""
        return self.first <= key and (self.end == _OPEN or key < self.end) if self.end else key == self.first

    def __str__(self) -> str:
        first, end = (part.decode("utf-8", "backslashreplace") for part in self)
        if not end and not first.endswith("*") and not first.startswith("["):
            return first
        if self == self.of_prefix(b""):
            return "*"
        if end and self == self.of_prefix(self.first):
            return f"{first}*"
        return f"[{first}, {'' if self.end == _OPEN else end or first + _OPEN.decode()})"


# --- Values as playbooks have them, and the bytes that etcd stores for them ---

# Former versions of this collection stored booleans as Python prints them.
_FORMER_BOOLEANS = {b"True": True, b"False": False}


def to_bytes(value: t.Any) -> bytes:
    """Text unchanged, and everything else as JSON.

    :raises InvalidInput: the value has no such form. The message does not contain it, as it may be a secret.
    """
    try:
        text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, allow_nan=False)
        return text.encode()
    except UnicodeEncodeError as error:
        raise InvalidInput("The value is not valid Unicode.", remedy="Encode it, and set base64.") from error
    except (TypeError, ValueError) as error:
        raise InvalidInput(f"The value cannot be written as JSON: {error}.") from error


def from_base64(value: t.Any) -> bytes:
    """:raises InvalidInput: the value is not valid Base64."""
    if value is None or isinstance(value, (dict, list)):
        raise InvalidInput("With base64, the value must be text.", remedy="Remove base64 to store it as JSON.")
    try:
        return base64.b64decode(str(value), validate=True)
    except (binascii.Error, ValueError) as error:
        raise InvalidInput(f"The value is not valid Base64: {error}.") from error


def is_stored_as(stored: bytes, value: t.Any) -> bool:
    """Whether stored bytes mean ``value``: JSON may have other spaces or another order of keys, text may not."""
    if isinstance(value, str):
        return stored == to_bytes(value)
    try:
        meaning = _FORMER_BOOLEANS[stored] if stored in _FORMER_BOOLEANS else json.loads(stored.decode())
    except (RecursionError, ValueError):
        return False
    # not by ==, for which 1 is true
    return json.dumps(meaning, sort_keys=True) == json.dumps(value, sort_keys=True)
