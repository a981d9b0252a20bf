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
