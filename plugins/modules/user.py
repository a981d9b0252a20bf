#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: user
short_description: Manage an etcd user
version_added: 0.1.0
description:
  - Creates, changes or removes an etcd user, and manages its password and roles.
  - The module warns if a user with read access loses any of that access, or gets another password or login method,
    because open watches continue until the members restart.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._login
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details:
      - Passwords are never shown.
  idempotent:
    support: partial
    details:
      - While authentication is disabled, etcd cannot check passwords. The O(password) of an existing user is then set
        in every run, unless O(update_password=on_create).
options:
  name:
    description: The name of the user.
    type: str
    required: true
  password:
    description: The password of the user. A new user requires either this option or O(no_password=true).
    type: str
  update_password:
    description:
      - V(always) changes the password of an existing user if it differs from O(password).
      - V(on_create) only sets the password for a new user.
    type: str
    choices:
      - always
      - on_create
    default: always
  no_password:
    description:
      - Whether the user has no password, and can only log in with a client certificate. The common name of the
        certificate must be the name of the user, and the client must use gRPC.
      - While authentication is disabled, this option does not change an existing user.
    type: bool
    default: false
  roles:
    description: The roles of the user, which must already exist. If not set, the user's roles are not changed.
    type: list
    elements: str
  append:
    description: Whether the user keeps roles that are not in O(roles).
    type: bool
    default: false
  state:
    description: Whether the user should exist.
    type: str
    choices:
      - present
      - absent
    default: present
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.role
  - module: quorum.etcd.auth
"""

EXAMPLES = r"""
- name: Create a user for an application
  quorum.etcd.user:
    endpoints: http://192.0.2.11:2379
    login_user: root
    login_password: "{{ vaulted_root_password }}"
    name: app
    password: "{{ vaulted_app_password }}"
    roles: [app]

- name: Create a user that logs in by certificate
  quorum.etcd.user:
    endpoints: http://192.0.2.11:2379
    login_user: root
    login_password: "{{ vaulted_root_password }}"
    name: backup
    no_password: true
    roles: [root]

- name: Set a new password for root, with a certificate whose common name is root
  quorum.etcd.user:
    endpoints: https://192.0.2.11:2379
    ca_path: /root/pki/ca.crt
    client_cert: /root/pki/root.crt
    client_key: /root/pki/root.key
    transport: grpc
    name: root
    password: "{{ vaulted_root_password }}"
"""

RETURN = r"""
roles:
  description: The resulting roles of the user, or in check mode the roles that the user would have.
  returned: success
  type: list
  elements: str
  sample: [app]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Set password or no_password.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.transport import Connection
from ..module_utils._cluster.users.accounts import open_accounts
from ..module_utils._cluster.users.single_user import UserRequest, converge_user
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, login_spec, run_module


def login_connection(params: t.Mapping[str, t.Any]) -> Connection:
    """Return the connection settings with the module's login.

    If the module changes the password of the user that it logs in as, the new password is also tried, because an
    earlier run may already have set it.
    """
    user, password = params["login_user"], params["login_password"]
    new_password = params["password"] if user == params["name"] else None
    return connection_from_params({**params, "user": user, "password": password, "new_password": new_password})


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Connect to etcd, create, update or remove the user, and return the module's result."""
    with open_accounts(module.params, login_connection(module.params), dry=module.check_mode) as accounts:
        return converge_user(accounts, dataclass_from_mapping(UserRequest, module.params))


def main() -> None:
    """Parse the module's options, run ``act``, and exit with its result or error."""
    own = {
        "name": {"type": "str", "required": True},
        "password": {"type": "str", "no_log": True},
        "update_password": {
            "type": "str",
            "choices": ["always", "on_create"],
            "default": "always",
            "no_log": False,
        },
        "no_password": {"type": "bool", "default": False, "no_log": False},
        "roles": {"type": "list", "elements": "str"},
        "append": {"type": "bool", "default": False},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    }
    run_module(act, ArgumentSpec(own, login_spec()))


if __name__ == "__main__":
    main()
