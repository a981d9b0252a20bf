#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kv_info
short_description: Read keys from etcd
version_added: 0.1.0
description:
  - Reads one key, or all keys with the same prefix.
  - The lookup plugin P(quorum.etcd.kv#lookup) does the same on the controller.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
options:
  key:
    description: The key to read, or the prefix of the keys if O(prefix=true).
    type: str
    required: true
  prefix:
    description:
      - Whether to read all keys that begin with O(key). An empty O(key) then matches all keys.
      - The module fails if there are more than 100,000 keys, or if their values exceed 256 MiB in total. In that case,
        use a longer prefix or set O(limit).
    type: bool
    default: false
  limit:
    description: The maximum number of keys to return, in the order of their names. V(0) returns all keys.
    type: int
    version_added: 1.0.0
    default: 0
  format:
    description: The format in which values are returned. Use V(base64) for binary values.
    type: str
    choices: [text, json, base64]
    default: text
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.kv
  - plugin: quorum.etcd.kv
    plugin_type: lookup
"""

EXAMPLES = r"""
- name: Read the settings of an application
  quorum.etcd.kv_info:
    endpoints: http://192.0.2.11:2379
    key: /app/
    prefix: true
  register: settings

- name: Read a binary value
  quorum.etcd.kv_info:
    endpoints: http://192.0.2.11:2379
    key: /images/logo
    format: base64
  register: logo
"""

RETURN = r"""
kvs:
  description: The keys with their values, sorted by key. Empty if no key matches.
  returned: success
  type: list
  elements: dict
  contains:
    key:
      description: The key.
      type: str
      sample: /app/color
    value:
      description: The value of the key, in the requested O(format).
      type: raw
      sample: blue
    revision:
      description: The revision at which the key was last modified, for O(quorum.etcd.kv#module:cas).
      type: int
      sample: 7
count:
  description: The number of matching keys, even if O(limit) is lower.
  returned: success
  type: int
  version_added: 1.0.0
  sample: 1
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.keys import FORMATS, open_clients, read_keys
from ..module_utils._core.errors import InvalidInput
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Read the key, or the keys with the prefix, and return the module's result."""
    params = module.params
    if not params["key"] and not params["prefix"]:
        raise InvalidInput("The key is empty.", remedy="Set key, or set prefix=true to read all keys.")
    if params["limit"] < 0:
        raise InvalidInput(f"limit must not be negative, but is {params['limit']}.")
    with open_clients(params["endpoints"], connection_from_params(params), params["transport"]) as clients:
        entries, count = read_keys(
            clients, params["key"], prefix=params["prefix"], form=params["format"], limit=params["limit"]
        )
    return {"kvs": entries, "count": count}


def main() -> None:
    """Parse the options, read a key or the keys with a prefix, and exit with the result."""
    own = {
        "key": {"type": "str", "required": True, "no_log": False},
        "prefix": {"type": "bool", "default": False},
        "limit": {"type": "int", "default": 0},
        "format": {"type": "str", "choices": list(FORMATS), "default": "text"},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
