#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: auth_info
short_description: List the users and roles of a cluster
version_added: 1.5.0
description:
  - Returns whether authentication is enabled, and all users and roles, in the forms that M(quorum.etcd.user) and
    M(quorum.etcd.role) accept.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
notes:
  - Requires the role V(root) if authentication is enabled.
  - etcd can store several entries for one key range of a role. The module returns their combined access.
  - etcd does not list passwords, or whether a user has a password.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.auth
  - module: quorum.etcd.role
  - module: quorum.etcd.user
"""

EXAMPLES = r"""
- name: Read the users and roles
  quorum.etcd.auth_info:
    endpoints: http://192.0.2.11:2379
    login_user: root
    login_password: "{{ vaulted_root_password }}"
  register: accounts

- name: Show the users that have the role root
  ansible.builtin.debug:
    msg: "{{ accounts.users | selectattr('roles', 'contains', 'root') | map(attribute='name') }}"
"""

RETURN = r"""
enabled:
  description: Whether authentication is enabled.
  returned: success
  type: bool
  sample: true
users:
  description: The users, sorted by name.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: The name of the user.
      type: str
      sample: app
    roles:
      description: The roles of the user.
      type: list
      elements: str
      sample: [app]
roles:
  description: The roles, sorted by name.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: The name of the role.
      type: str
      sample: app
    permissions:
      description:
        - The permissions, in the format of O(quorum.etcd.role#module:permissions). The module warns about a permission
          that this format cannot express, such as a key that is not UTF-8.
        - The role V(root) may access all keys, regardless of its permissions.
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

from ..module_utils._cluster.users.accounts import open_accounts
from ..module_utils._cluster.users.listing import list_accounts
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Connect to etcd, and return the module's result."""
    with open_accounts(module.params, connection_from_params(module.params), dry=True) as accounts:
        return list_accounts(accounts)


def main() -> None:
    """Parse the options, read the users and roles, and exit with the result."""
    run_module(act, ArgumentSpec({}, connection_spec()))


if __name__ == "__main__":
    main()
