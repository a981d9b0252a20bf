# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carry out the options of the module ``kv``, and build its result."""

from __future__ import annotations

import base64
import dataclasses
import typing as t

from ..._client.client import Client, KeyPage
from ..._client.cluster import request_from_any
from ..._client.key_range import KeyRange, from_base64, to_bytes
from ..._core.errors import InvalidInput
from ..._core.limits import check_key_value
from .converge import DesiredKey, KeyChange, KeyWriter

DELETE_BATCH_SIZE = 10_000  # the most keys that one request deletes, and that the result lists
_MAX_KEYS_IN_WARNING = 5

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
    data: t.Mapping[str, t.Any] | None = dataclasses.field(default=None, repr=False)
    force: bool = True
    cas: int | None = None


def change_keys(clients: t.Sequence[Client], request: KeyRequest, *, check_mode: bool) -> Result:
    """Write or delete the requested keys, and return the module's result with its ``diff``."""
    _check_combination(request)
    if request.prefix or request.all_keys:
        return _delete_prefix(clients, _prefix(request), check_mode=check_mode)
    values = {request.key: request.value} if request.data is None else request.data
    desired_keys = [_parse_desired_key(request, key, value) for key, value in values.items()]
    changes = KeyWriter(clients, desired_keys).run(check_mode=check_mode)
    applied = [change for change in changes if change.changed]
    result: Result = {"changed": bool(applied), "warnings": list(_warnings(values, applied))}
    if request.data is not None:
        return {**result, "written": sorted(change.key.decode() for change in applied), "diff": _diff(request, applied)}
    (change,) = changes
    result.update(key=request.key, existed=change.observed is not None, diff=_diff(request, changes))
    if request.show_values:
        result.update(previous=_format_value(request, change.before), value=_format_value(request, change.after))
    return result


def _check_combination(request: KeyRequest) -> None:
    """Raise ``InvalidInput`` if an option would be ignored because of the value of another option."""
    has_cas, is_absent = request.cas is not None, request.state == "absent"
    conflicts = {
        "data and state=absent": request.data is not None and is_absent,
        "force=false and state=absent": not request.force and is_absent,
        "cas and force=false": has_cas and not request.force,
        "cas and prefix": has_cas and request.prefix,
        "cas and all_keys": has_cas and request.all_keys,
    }
    for options, is_conflict in conflicts.items():
        if is_conflict:
            raise InvalidInput(f"{options} cannot be combined.", remedy="Remove one of these two options.")


def _parse_desired_key(request: KeyRequest, key: str, value: t.Any) -> DesiredKey:
    """Validate and encode a key and its value."""
    if not key and request.data is not None:
        raise InvalidInput("A key in data is empty.")
    if not key:
        raise InvalidInput("The key is empty.", remedy="Set key.")
    check_key_value(key, value)
    if request.state == "absent":
        return DesiredKey(key.encode(), None, required_revision=request.cas)
    try:
        encoded = from_base64(value) if request.base64 else to_bytes(value)
    except InvalidInput as error:
        error.message = f"{key}: {error.message}"
        raise
    is_json = not request.base64 and not isinstance(value, str)
    return DesiredKey(key.encode(), encoded, is_json=is_json, overwrite=request.force, required_revision=request.cas)


def _warnings(values: t.Mapping[str, t.Any], applied: t.Sequence[KeyChange]) -> t.Iterator[str]:
    """Yield warnings about writes whose effect may be unintended."""
    without_value = [change for change in applied if change.after is not None and values[change.key.decode()] is None]
    if without_value:
        yield f"These keys have no value in the task, and get the text null: {_list_keys(without_value)}."


def _list_keys(changes: t.Sequence[KeyChange]) -> str:
    """Name the first keys, and count the remaining keys."""
    names = ", ".join(change.key.decode() for change in changes[:_MAX_KEYS_IN_WARNING])
    remaining = len(changes) - _MAX_KEYS_IN_WARNING
    return f"{names} and {remaining} more" if remaining > 0 else names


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


def _diff(request: KeyRequest, changes: t.Sequence[KeyChange]) -> Result:
    """Build the diff, in which a hidden value has only its size, because a digest would allow guessing the value."""

    def show(value: bytes, note: str = "") -> str | None:
        """Return the value, or the size and ``note`` instead of a hidden value."""
        return _format_value(request, value) if request.show_values else f"{len(value)} bytes{note}"

    return {
        "before": {change.key.decode(): show(change.before) for change in changes if change.before is not None},
        "after": {
            change.key.decode(): show(change.after, "" if change.before in (None, change.after) else ", changed")
            for change in changes
            if change.after is not None
        },
    }
