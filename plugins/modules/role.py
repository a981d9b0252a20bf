#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: role
short_description: Manage a role and its permissions in etcd
version_added: 0.1.0
description:
  - Creates, changes or removes a role for etcd's role-based access control (RBAC), and manages its permissions.
  - Use M(quorum.etcd.user) to grant the role to users.
  - The module warns if the role loses read access, because open watches continue until the members restart.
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
  idempotent:
    support: full
options:
  name:
    description: The name of the role.
    type: str
    required: true
  permissions:
    description:
      - The permissions of the role, as lists of keys. V(/app/colour) is a single key, V(/app/*) matches all keys that
        begin with V(/app/), and V(*) matches every key.
      - The range V([/a, /c\)) matches the keys from V(/a) up to but excluding V(/c), and V([/a, \)) matches all keys
        from V(/a) on. Write a range as a quoted item of a list, because Ansible splits a single string at its commas.
      - You can also copy the lines that C(etcdctl role get) prints, such as V([/a, <open ended>) and
        V([/app/, /app0\) (prefix /app/\)).
      - To lower the access to a range that begins with the same key as another permission of the role, such as V(/app)
        and V(/app*), the module must revoke the range and grant it again. Requests for its keys can fail in between.
      - If not set, the permissions are not changed.
    type: dict
    suboptions:
      read:
        description: The keys that users with the role may read.
        type: list
        elements: str
      write:
        description: The keys that users with the role may write and delete.
        type: list
        elements: str
      readwrite:
        description: The keys that users with the role may read, write and delete.
        type: list
        elements: str
  append:
    description: Whether the role keeps permissions that are not in O(permissions).
    type: bool
    default: false
  state:
    description: Whether the role should exist. Removing a role also revokes it from its users.
    type: str
    choices:
      - present
      - absent
    default: present
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.user
  - module: quorum.etcd.auth
  - module: quorum.etcd.auth_info
"""

EXAMPLES = r"""
- name: Let an application write its own keys and read shared keys
  quorum.etcd.role:
    endpoints: http://192.0.2.11:2379
    login_user: root
    login_password: "{{ vaulted_root_password }}"
    name: app
    permissions:
      readwrite: [/app/*]
      read: [/common/*, /release]

- name: Remove a role
  quorum.etcd.role:
    endpoints: http://192.0.2.11:2379
    login_user: root
    login_password: "{{ vaulted_root_password }}"
    name: app
    state: absent
"""

RETURN = r"""
permissions:
  description: The resulting permissions of the role, or in check mode the permissions that it would have.
  returned: success
  type: dict
  sample:
    readwrite: [/app/*]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Log in with a user and its password.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._cluster.users.accounts import Accounts, open_accounts
from ..module_utils._cluster.users.changes import (
    ACCESS,
    combine_grants,
    desired_permissions,
    group_permissions_by_access,
    parse_permissions,
)
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def converge(accounts: Accounts, params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Create, update or remove the etcd role, and return the module's result with its ``diff``."""
    name, permissions = params["name"], params["permissions"]
    wanted = parse_permissions(permissions or {})
    grants = accounts.grants_of(name)
    observed = None if grants is None else combine_grants(grants)
    desired = None
    if params["state"] == "present":
        desired = desired_permissions(observed, wanted, append=params["append"] or permissions is None)
    warnings = accounts.warn_of_open_watches(grants or (), (desired or {}).items())
    accounts.change_role(name, grants, desired)
    return {
        "warnings": warnings,
        "changed": accounts.changed,
        "permissions": group_permissions_by_access(desired),
        "diff": {
            "before": {} if observed is None else {name: group_permissions_by_access(observed)},
            "after": {} if desired is None else {name: group_permissions_by_access(desired)},
        },
    }


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Connect to etcd, create, update or remove the role, and return the module's result."""
    with open_accounts(module.params, connection_from_params(module.params), dry=module.check_mode) as accounts:
        return converge(accounts, module.params)


def main() -> None:
    """Parse the options, create, update or remove the etcd role, and exit with the result."""
    own = {
        "name": {"type": "str", "required": True},
        "permissions": {
            "type": "dict",
            "options": {access: {"type": "list", "elements": "str"} for access in ACCESS},
        },
        "append": {"type": "bool", "default": False},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
