#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kv
short_description: Manage keys in etcd
version_added: 0.1.0
description:
  - Writes or deletes keys, using the first of the O(endpoints) that is available.
  - If another client writes a key at the same time, the module reads and compares the new value before overwriting it.
extends_documentation_fragment:
  - quorum.etcd._python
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
    details:
      - With O(cas), repeating a task that has changed the key fails, because the key has a new revision.
options:
  key:
    description: The key. Required unless O(data) is set, or O(all_keys=true).
    type: str
  value:
    description:
      - The value. Required with O(key) if O(state=present).
      - A string is stored unchanged. Dictionaries, lists, numbers and booleans are stored as JSON. If the key already
        contains the same JSON with different whitespace or in a different order, it is not written again.
      - V(null), such as a variable without a value, is stored as the text C(null), with a warning.
      - Up to ansible-core 2.18, a template that returns the content of a JSON file is converted to a dictionary or
        list, and is therefore stored with different whitespace. Use O(base64=true) to store the exact bytes of a file.
      - Up to ansible-core 2.18, a template that returns a dictionary or list containing a date is converted to a string
        in Python syntax. Add the filter C(to_json) to such a template.
    type: raw
  data:
    description:
      - A dictionary of keys and their values, instead of O(key) and O(value). Requires O(state=present).
      - Each value is treated like O(value), so a nested dictionary is stored as JSON in one key. Only the keys that
        differ are written, and keys that are not listed are left unchanged.
      - The write is atomic if at most 128 keys differ, their values and twice their names total at most 1,000,000
        bytes, and the server's C(max-txn-ops) and C(max-request-bytes) are not below etcd's defaults.
      - Otherwise the module may use several transactions, and does not keep the order of the keys. Clients can then
        see a part of the change, and a failure can leave a part unwritten. Run the task again to write the rest.
      - If a key or value is invalid, or too large for the server, nothing is written.
    type: dict
    version_added: 1.5.0
  force:
    description:
      - Whether to overwrite existing keys. V(false) only creates missing keys, and requires O(state=present).
      - The check and the write are atomic, so only one of several competing tasks creates a key.
    type: bool
    default: true
    version_added: 1.5.0
  cas:
    description:
      - Fail unless O(key) has this C(mod_revision), which M(quorum.etcd.kv_info) returns as
        RV(quorum.etcd.kv_info#module:kvs[].revision). V(0) means that the key must not exist.
      - The check and the write or deletion are atomic (compare-and-swap). If the revision differs, the module fails
        even if the key already has the desired value.
      - Cannot be combined with O(data), O(force=false), O(prefix) or O(all_keys).
    type: int
    version_added: 1.5.0
  base64:
    description: Whether the given and the returned values are Base64-encoded, for binary data. Line breaks are ignored.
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
      - The values never appear in the host's log. Ansible prints the items of a loop, so use O(data) for secrets.
    type: bool
    default: false
notes:
  - Unlike C(etcdctl put), a write keeps the key's lease, so the key still expires. To make such a key permanent, delete
    it first.
  - Requires the permission C(readwrite) if authentication is enabled, because the module compares before it writes.
  - With O(cas) or O(force=false), the module fails if the response to a write is lost, because it could not tell its
    own write from the write of another client. The key may have been written in that case.
  - Check mode does not detect a missing write permission, or a value that is too large for the server.
  - A key with its value may have at most 32 MiB, whatever the server accepts.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.kv_info
  - module: quorum.etcd.cluster_info
"""

EXAMPLES = r"""
- name: Write a key
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/color
    value: blue

- name: Write a dictionary as JSON
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/limits
    value:
      requests: 100
      burst: true

- name: Write the content of a binary file
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /images/logo
    value: "{{ logo.content }}"  # registered from ansible.builtin.slurp, which returns Base64
    base64: true

- name: Write several keys, which is much faster than a loop
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    data:
      /app/color: blue
      /app/port: 8080
      /app/replicas: [web1, web2]

- name: Create a counter unless it exists
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/deployments
    value: 0
    force: false

- name: Read the counter
  quorum.etcd.kv_info:
    endpoints: http://192.0.2.11:2379
    key: /app/deployments
  register: counter

- name: Increase the counter, and fail if another client has changed it
  quorum.etcd.kv:
    endpoints: http://192.0.2.11:2379
    key: /app/deployments
    value: "{{ counter.kvs[0].value | int + 1 }}"
    cas: "{{ counter.kvs[0].revision }}"
  when: counter.count > 0  # check mode has not created the counter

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
  returned: success, unless O(data) is set
  type: str
  sample: /app/colour
existed:
  description: Whether the key existed before.
  returned: success, unless O(data) is set, O(prefix=true) or O(all_keys=true)
  type: bool
  sample: true
previous:
  description: The previous value, V(null) if there was none.
  returned: success, if O(show_values=true), unless O(data) is set, O(prefix=true) or O(all_keys=true)
  type: str
  sample: green
value:
  description: The resulting value, V(null) if there is none.
  returned: success, if O(show_values=true), unless O(data) is set, O(prefix=true) or O(all_keys=true)
  type: str
  sample: blue
written:
  description: The sorted names of the keys that were written, or in check mode would be written.
  returned: success, if O(data) is set
  type: list
  elements: str
  version_added: 1.5.0
  sample:
    - /app/port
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


from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.keys import open_clients
from ..module_utils._cluster.keys.write import KeyRequest, Result, change_keys
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def act(module: AnsibleModule) -> Result:
    """Connect to etcd, write or delete keys, and return the module's result."""
    params = module.params
    request = dataclass_from_mapping(KeyRequest, params, value=params["value"])  # a list must not become a tuple
    with open_clients(params["endpoints"], connection_from_params(params), params["transport"]) as clients:
        return change_keys(clients, request, check_mode=module.check_mode)


def main() -> None:
    """Parse the options, write or delete keys, and exit with the result."""
    own = {
        "key": {"type": "str", "no_log": False},
        "value": {"type": "raw"},
        "data": {"type": "dict"},
        "force": {"type": "bool", "default": True},
        "cas": {"type": "int"},
        "base64": {"type": "bool", "default": False},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        "prefix": {"type": "bool", "default": False},
        "all_keys": {"type": "bool", "default": False, "no_log": False},
        "show_values": {"type": "bool", "default": False},
    }
    spec = ArgumentSpec(
        own,
        connection_spec(),
        required_if=[["state", "present", ["value", "data"], True]],
        mutually_exclusive=[["data", "key"], ["data", "value"], ["data", "cas"]],
    )
    run_module(act, spec, unlogged_options=("value", "data"))


if __name__ == "__main__":
    main()
