#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kv
short_description: Manage a key in etcd
version_added: 0.1.0
description:
  - Writes or deletes a key, using the first of the O(endpoints) that is available.
  - If another client writes the key at the same time, the module reads and compares the new value before overwriting
    it.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details:
      - Only shows the size of values, unless O(show_values=true).
  idempotent:
    support: full
options:
  key:
    description: The key. Required unless O(all_keys=true).
    type: str
  value:
    description:
      - The value. Required if O(state=present).
      - A string is stored unchanged. Dictionaries, lists, numbers and booleans are stored as JSON. If the key already
        contains the same JSON with different whitespace or in a different order, it is not written again.
      - Up to ansible-core 2.18, a template that returns the content of a JSON file is converted to a dictionary or
        list, and is therefore stored with different whitespace. Use O(base64=true) to store the exact bytes of a file.
      - Up to ansible-core 2.18, a template that returns a dictionary or list containing a date is converted to a string
        in Python syntax. Add the filter C(to_json) to such a template.
    type: raw
  base64:
    description: Whether O(value), RV(value) and RV(previous) are Base64-encoded, for binary values.
    type: bool
    default: false
  state:
    description: Whether the key should exist.
    type: str
    choices:
      - present
      - absent
    default: present
  prefix:
    description:
      - Whether to delete all keys that begin with O(key). Requires O(state=absent).
      - Keys are deleted in batches of 10,000, so that the cluster can accept other writes in between. If the module is
        interrupted, run it again.
    type: bool
    default: false
  all_keys:
    description:
      - Whether to delete every key of the cluster. Requires O(state=absent).
      - As a safeguard, an empty O(key) is not enough to delete every key.
    type: bool
    default: false
  show_values:
    description:
      - Whether to show values in diff mode, and to return RV(value) and RV(previous).
      - If O(value) is a secret, also set C(no_log) on the task, because Ansible logs the arguments of a task.
    type: bool
    default: false
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.cluster_info
"""

EXAMPLES = r"""
- name: Write a key
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/colour
    value: blue

- name: Write a dictionary as JSON
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/limits
    value:
      requests: 100
      burst: true

- name: Write the content of a file
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/logo
    value: "{{ logo.content }}"  # registered from ansible.builtin.slurp, which returns Base64
    base64: true

- name: Delete all keys of an application
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/
    state: absent
    prefix: true

- name: Delete every key of a cluster
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    state: absent
    all_keys: true
"""

RETURN = r"""
key:
  description: The key. Empty if O(all_keys=true).
  returned: success
  type: str
  sample: /app/colour
existed:
  description: Whether the key existed before.
  returned: success, unless O(prefix=true) or O(all_keys=true)
  type: bool
  sample: true
previous:
  description: The previous value, V(null) if there was none.
  returned: success, if O(show_values=true), unless O(prefix=true) or O(all_keys=true)
  type: str
  sample: green
value:
  description: The resulting value, V(null) if there is none.
  returned: success, if O(show_values=true), unless O(prefix=true) or O(all_keys=true)
  type: str
  sample: blue
deleted:
  description: The names of the deleted keys. At most 10,000 names are returned.
  returned: success, if O(prefix=true) or O(all_keys=true)
  type: list
  elements: str
  sample:
    - /app/colour
count:
  description: The number of keys that were to be deleted.
  returned: success, if O(prefix=true) or O(all_keys=true)
  type: int
  version_added: 1.0.0
  sample: 1
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Log in with a user and its password.
"""

import base64
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.client import Client, KeyPage, KeyValue, Write
from ..module_utils._client.cluster import request_from_any
from ..module_utils._client.key_range import KeyRange, from_base64, is_stored_as, to_bytes
from ..module_utils._client.keys import connected
from ..module_utils._core.errors import InvalidInput, Unavailable
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module

MAX_WRITE_ATTEMPTS = 5
DELETE_BATCH_SIZE = 10_000  # the most keys that one request deletes, and that the result lists

Result = t.Dict[str, t.Any]


def converge(clients: t.Sequence[Client], params: t.Mapping[str, t.Any], *, check_mode: bool) -> Result:
    """Write or delete the key, or delete all keys with a prefix. Return the module's result with its ``diff``.

    With ``prefix`` or ``all_keys``, only delete the matching keys. Otherwise the key is written only if its value
    differs, or deleted with ``state=absent``. A ``value`` that is not a string is compared as JSON, ignoring the
    formatting. If another client has changed the key since it was read, the change is retried. Check mode changes
    nothing. The result contains values only with ``show_values``.

    :raises QuorumError: the options are invalid, the value cannot be stored, no server is available, or other clients
        kept changing the key.
    """
    if params["prefix"] or params["all_keys"]:
        return _delete_prefix(clients, _prefix(params), check_mode=check_mode)
    if not params["key"]:
        raise InvalidInput("The key is empty.", remedy="Set key.")
    key = params["key"].encode()
    new_value = _new_value(params)
    first: KeyValue | None = None
    for attempt in range(MAX_WRITE_ATTEMPTS):
        entry = request_from_any(clients, lambda client: client.get(key))
        if attempt == 0:
            first = entry
        desired = entry.value if entry is not None and _is_as_desired(params, entry.value) else new_value
        current = None if entry is None else entry.value
        if current == desired or check_mode or _write_if_unchanged(clients, key, desired, entry):
            break
    else:
        raise Unavailable(
            f"The key {params['key']} was not written, because other clients changed it during each attempt."
        )
    before = None if first is None else first.value
    result: Result = {
        "changed": before != desired,
        "key": params["key"],
        "existed": first is not None,
        "diff": _diff(params, before, desired),
    }
    if params["show_values"]:
        result.update(previous=_format_value(params, before), value=_format_value(params, desired))
    return result


def _new_value(params: t.Mapping[str, t.Any]) -> bytes | None:
    """Return the option ``value`` as bytes, decoded with the option ``base64``, or ``None`` for ``state=absent``."""
    if params["state"] == "absent":
        return None
    return from_base64(params["value"]) if params["base64"] else to_bytes(params["value"])


def _is_as_desired(params: t.Mapping[str, t.Any], stored: bytes) -> bool:
    """Return whether the stored bytes match the option ``value``. Always false with ``base64`` or ``state=absent``.

    A string must match exactly, even if it contains JSON. Other values are compared as JSON, ignoring the formatting.
    """
    return params["state"] == "present" and not params["base64"] and is_stored_as(stored, params["value"])


def _write_if_unchanged(
    clients: t.Sequence[Client], key: bytes, desired: bytes | None, present: KeyValue | None
) -> bool:
    """Write the key, or delete it if ``desired`` is ``None``, unless the key has changed since ``present`` was read.

    If ``present`` is ``None``, the key must still not exist. Returns whether the transaction was applied.
    """
    revision = 0 if present is None else present.mod_revision
    return request_from_any(clients, lambda client: client.write_if([Write(key, desired, revision)])) is not None


def _prefix(params: t.Mapping[str, t.Any]) -> str:
    """Return the prefix of the keys to delete: the option ``key``, or an empty string with ``all_keys``.

    :raises InvalidInput: the state is ``present``, ``all_keys`` is combined with a key, or the key is empty without
        ``all_keys``.
    """
    key = params["key"] or ""
    if params["state"] == "present":
        raise InvalidInput("prefix and all_keys require state=absent.", remedy="Set state to absent, or remove them.")
    if params["all_keys"] and key:
        raise InvalidInput(f"all_keys deletes every key, not only {key}.", remedy="Remove key or all_keys.")
    if not params["all_keys"] and not key:
        raise InvalidInput(
            "The key is empty, so prefix would match every key.",
            remedy="Set key. To delete every key of the cluster, set all_keys=true.",
        )
    return key


def _delete_prefix(clients: t.Sequence[Client], prefix: str, *, check_mode: bool) -> Result:
    """Delete all keys that begin with ``prefix``, in batches, and return the module's result.

    The result has the ``count`` of all keys, but ``deleted`` names only the first ``DELETE_BATCH_SIZE`` keys. Check
    mode deletes nothing.
    """
    keys = KeyRange.of_prefix(prefix.encode())
    page = _first_keys(clients, keys)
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


def _first_keys(clients: t.Sequence[Client], keys: KeyRange) -> KeyPage:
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
        page = _first_keys(clients, keys)
    _delete_at_once(clients, keys)


def _delete_at_once(clients: t.Sequence[Client], keys: KeyRange) -> None:
    """Delete all keys of a range with a single request, through any server."""
    request_from_any(clients, lambda client: client.delete_range(keys))


def _format_value(params: t.Mapping[str, t.Any], value: bytes | None) -> str | None:
    """Return the value as a string for the result: Base64 with the option ``base64``, otherwise decoded as UTF-8.

    ``None`` stays ``None``, and bytes that are not valid UTF-8 are replaced.
    """
    if value is None:
        return None
    return base64.b64encode(value).decode("ascii") if params["base64"] else value.decode("utf-8", "replace")


def _diff(params: t.Mapping[str, t.Any], before: bytes | None, after: bytes | None) -> Result:
    """Build the diff of one key. Without ``show_values``, the diff contains only the sizes of the values.

    ``before`` and ``after`` are the key's values, or ``None`` if the key does not exist at that time.
    """

    def side(value: bytes | None, note: str = "") -> Result:
        """Return ``{key: value}``, or the size and ``note`` instead of a hidden value. Return ``{}`` for ``None``."""
        if value is None:
            return {}
        if params["show_values"]:
            return {params["key"]: _format_value(params, value)}
        return {params["key"]: f"{len(value)} bytes{note}"}

    # The diff contains no digest either, because a digest would allow guessing the value.
    return {"before": side(before), "after": side(after, "" if before in (None, after) else ", changed")}


def act(module: AnsibleModule) -> Result:
    """Connect to etcd, write or delete keys, and return the module's result."""
    params = module.params
    with connected(params["endpoints"], connection_from_params(params), params["transport"]) as clients:
        return converge(clients, params, check_mode=module.check_mode)


def main() -> None:
    """Parse the options, write a key or delete keys, and exit with the result."""
    own = {
        "key": {"type": "str", "no_log": False},
        "value": {"type": "raw"},
        "base64": {"type": "bool", "default": False},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        "prefix": {"type": "bool", "default": False},
        "all_keys": {"type": "bool", "default": False, "no_log": False},
        "show_values": {"type": "bool", "default": False},
    }
    run_module(act, ArgumentSpec(own, connection_spec(), required_if=[["state", "present", ["value"]]]))


if __name__ == "__main__":
    main()
