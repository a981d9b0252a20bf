# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write or delete a key, or delete all keys with a prefix."""

from __future__ import annotations

import base64
import dataclasses
import typing as t

from ..._client.client import Client, KeyPage, KeyValue, Write
from ..._client.cluster import request_from_any
from ..._client.key_range import KeyRange, from_base64, is_stored_as, to_bytes
from ..._core.errors import InvalidInput, Unavailable

MAX_WRITE_ATTEMPTS = 5
DELETE_BATCH_SIZE = 10_000  # the most keys that one request deletes, and that the result lists

Result = t.Dict[str, t.Any]


@dataclasses.dataclass(frozen=True)
class KeyRequest:
    """The options of the module ``kv``, which documents them."""

    key: str = ""
    value: t.Any = dataclasses.field(default=None, repr=False)
    state: str = "present"
    base64: bool = False
    prefix: bool = False
    all_keys: bool = False
    show_values: bool = False


def change_keys(clients: t.Sequence[Client], request: KeyRequest, *, check_mode: bool) -> Result:
    """Write or delete the key, or delete all keys with a prefix. Return the module's result with its ``diff``.

    If another client has changed the key since it was read, the change is retried.
    """
    if request.prefix or request.all_keys:
        return _delete_prefix(clients, _prefix(request), check_mode=check_mode)
    if not request.key:
        raise InvalidInput("The key is empty.", remedy="Set key.")
    key = request.key.encode()
    new_value = _new_value(request)
    first: KeyValue | None = None
    for attempt in range(MAX_WRITE_ATTEMPTS):
        entry = request_from_any(clients, lambda client: client.get(key))
        if attempt == 0:
            first = entry
        desired = entry.value if entry is not None and _is_as_desired(request, entry.value) else new_value
        current = None if entry is None else entry.value
        if current == desired or check_mode or _write_if_unchanged(clients, key, desired, entry):
            break
    else:
        raise Unavailable(
            f"The key {request.key} was not written, because other clients changed it during each attempt."
        )
    before = None if first is None else first.value
    result: Result = {
        "changed": before != desired,
        "key": request.key,
        "existed": first is not None,
        "diff": _diff(request, before, desired),
    }
    if request.show_values:
        result.update(previous=_format_value(request, before), value=_format_value(request, desired))
    return result


def _new_value(request: KeyRequest) -> bytes | None:
    """Return the option ``value`` as bytes, decoded with the option ``base64``, or ``None`` for ``state=absent``."""
    if request.state == "absent":
        return None
    return from_base64(request.value) if request.base64 else to_bytes(request.value)


def _is_as_desired(request: KeyRequest, stored: bytes) -> bool:
    """Return whether the stored bytes match the option ``value``. Always false with ``base64`` or ``state=absent``."""
    return request.state == "present" and not request.base64 and is_stored_as(stored, request.value)


def _write_if_unchanged(
    clients: t.Sequence[Client], key: bytes, desired: bytes | None, present: KeyValue | None
) -> bool:
    """Write the key, or delete it if ``desired`` is ``None``, unless the key has changed since ``present`` was read.

    If ``present`` is ``None``, the key must still not exist. Return whether the transaction was applied.
    """
    revision = 0 if present is None else present.mod_revision
    return request_from_any(clients, lambda client: client.write_if([Write(key, desired, revision)])) is not None


def _prefix(request: KeyRequest) -> str:
    """Return the prefix of the keys to delete: the option ``key``, or an empty string with ``all_keys``."""
    key = request.key
    if request.state == "present":
        raise InvalidInput("prefix and all_keys require state=absent.", remedy="Set state to absent, or remove them.")
    if request.all_keys and key:
        raise InvalidInput(f"all_keys deletes every key, not only {key}.", remedy="Remove key or all_keys.")
    if not request.all_keys and not key:
        raise InvalidInput(
            "The key is empty, so prefix would match every key.",
            remedy="Set key. To delete every key of the cluster, set all_keys=true.",
        )
    return key


def _delete_prefix(clients: t.Sequence[Client], prefix: str, *, check_mode: bool) -> Result:
    """Delete all keys that begin with ``prefix``, in batches, and return the module's result.

    The result has the ``count`` of all keys, but ``deleted`` names only the first ``DELETE_BATCH_SIZE`` keys.
    """
    keys = KeyRange.of_prefix(prefix.encode())
    page = _read_first_batch(clients, keys)
    if page.count and not check_mode:
        _delete_in_batches(clients, keys, page)
    names = [entry.key.decode("utf-8", "replace") for entry in page.entries]
    more = page.count - len(names)
    return {
        "changed": page.count > 0,
        "key": prefix,
        "deleted": names,
        "count": page.count,
        "diff": {
            "before": "".join(f"{name}\n" for name in names) + (f"and {more} more\n" if more else ""),
            "after": "",
        },
    }


def _read_first_batch(clients: t.Sequence[Client], keys: KeyRange) -> KeyPage:
    """Read the first batch of key names in the range, together with the total number of keys in the range."""
    return request_from_any(clients, lambda client: client.get_range(keys, keys_only=True, limit=DELETE_BATCH_SIZE))


def _delete_in_batches(clients: t.Sequence[Client], keys: KeyRange, page: KeyPage) -> None:
    """Delete a key range in batches, because each delete request blocks all other writes to the cluster.

    ``page`` is the first batch of keys in the range.
    """
    while page.count > len(page.entries) > 0:
        middle = page.entries[-1].key + b"\0"
        _delete_at_once(clients, KeyRange(keys.first, middle))
        keys = KeyRange(middle, keys.end)
        page = _read_first_batch(clients, keys)
    _delete_at_once(clients, keys)


def _delete_at_once(clients: t.Sequence[Client], keys: KeyRange) -> None:
    """Delete all keys of a range with a single request, through any server."""
    request_from_any(clients, lambda client: client.delete_range(keys))


def _format_value(request: KeyRequest, value: bytes | None) -> str | None:
    """Return the value as a string for the result: Base64 with the option ``base64``, otherwise decoded as UTF-8."""
    if value is None:
        return None
    return base64.b64encode(value).decode("ascii") if request.base64 else value.decode("utf-8", "replace")


def _diff(request: KeyRequest, before: bytes | None, after: bytes | None) -> Result:
    """Build the diff of one key.

    ``before`` and ``after`` are the key's values, or ``None`` if the key does not exist at that time.
    """

    def side(value: bytes | None, note: str = "") -> Result:
        """Return ``{key: value}``, or the size and ``note`` instead of a hidden value."""
        if value is None:
            return {}
        if request.show_values:
            return {request.key: _format_value(request, value)}
        return {request.key: f"{len(value)} bytes{note}"}

    # The diff contains no digest either, because a digest would allow guessing the value.
    return {"before": side(before), "after": side(after, "" if before in (None, after) else ", changed")}
