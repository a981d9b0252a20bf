#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: auth
short_description: Enable or disable authentication in an etcd cluster
version_added: 0.1.0
description:
  - Enables or disables authentication (RBAC) in a cluster, and manages any number of users in the same task.
  - To enable authentication, the module creates the role V(root) and the user V(root) with O(password), and then logs
    in as that user.
  - The module warns if clients lose read access, also through a new password or login method, because open watches
    continue until the members restart.
  - If the module is interrupted, run it again.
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
      - Passwords are never shown.
  idempotent:
    support: partial
    details:
      - While authentication is disabled, etcd cannot check passwords, so O(new_password) is set in every run.
options:
  state:
    description: Whether authentication is enabled. If not set, the current state is kept.
    type: str
    choices:
      - enabled
      - disabled
  user:
    description:
      - The user to log in as. Defaults to V(root) if only O(password) is set. Only V(root) can enable authentication.
      - If not set, the name in the environment variable E(ETCDCTL_USER) is used, which may have the format
        C(name:password) if C(ETCDCTL_PASSWORD) is unset or empty.
    type: str
    aliases:
      - login_user
  new_password:
    description:
      - A new password for O(user), which replaces O(password). The module sets it after it has changed the O(users).
    type: str
  users:
    description:
      - The users to manage, with their permissions. Each user has exactly one role, which has the same name as the user
        and holds these permissions. An existing user loses all other roles, which diff mode shows.
      - Users that are not listed are not changed.
      - While authentication is disabled, etcd cannot check passwords, so the passwords of existing users are not
        changed.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The name of the user. It must not be V(root).
        type: str
        required: true
      password:
        description: The password of the user. Required unless O(users[].certificate=true).
        type: str
      certificate:
        description:
          - Whether the user logs in with a client certificate instead of a password. The common name of the certificate
            must be the name of the user, and the client must use gRPC.
        type: bool
        default: false
      read:
        description: The keys that the user may read, in the format of O(quorum.etcd.role#module:permissions).
        type: list
        elements: str
      write:
        description: The keys that the user may write and delete.
        type: list
        elements: str
      readwrite:
        description: The keys that the user may read, write and delete.
        type: list
        elements: str
      state:
        description: Whether the user should exist. V(absent) also removes the role of the same name.
        type: str
        choices:
          - present
          - absent
        default: present
  internal:
    description:
      - Details of a plan, from the role P(quorum.etcd.etcd#role). Do not set this option, because its content can
        change in any release.
    type: dict
    default: {}
    version_added: 2.0.0
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.auth_info
  - module: quorum.etcd.user
  - module: quorum.etcd.role
"""

EXAMPLES = r"""
- name: Enable authentication, with a user for an application
  quorum.etcd.auth:
    endpoints: http://192.0.2.11:2379
    state: enabled
    password: "{{ vaulted_root_password }}"
    users:
      - name: app
        password: "{{ vaulted_app_password }}"
        readwrite: [/app/*]

- name: Change the password of root
  quorum.etcd.auth:
    endpoints: http://192.0.2.11:2379
    password: "{{ vaulted_root_password }}"
    new_password: "{{ vaulted_new_password }}"

- name: Disable authentication
  quorum.etcd.auth:
    endpoints: http://192.0.2.11:2379
    state: disabled
    password: "{{ vaulted_new_password }}"
"""

RETURN = r"""
access_reduced:
  description:
    - Whether clients have lost read access, or in check mode would lose it. Their open watches continue until the
      members restart.
    - After a failure, V(true) means that clients may have lost read access.
  returned: success, or if a request to etcd has failed
  type: bool
  version_added: 3.0.0
  sample: false
enabled:
  description: Whether authentication is now enabled, or in check mode would be enabled.
  returned: success
  type: bool
  sample: true
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Set password.
was_enabled:
  description: Whether authentication was enabled before the module ran.
  returned: success
  type: bool
  version_added: 1.1.0
  sample: true
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.auto import check_certificate
from ..module_utils._cluster.users.accounts import open_accounts
from ..module_utils._cluster.users.authentication import converge_authentication
from ..module_utils._cluster.users.changes import ACCESS, ROOT
from ..module_utils._cluster.users.comparison import AuthRequest, ListedUser
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module


def build_request(params: t.Mapping[str, t.Any]) -> AuthRequest:
    """Build the request from the module's options."""
    return dataclass_from_mapping(AuthRequest, params, users=tuple(map(ListedUser.from_options, params["users"])))


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Connect to etcd, enable or disable authentication, manage the listed users, and return the module's result."""
    params = {**module.params}
    if params["password"]:
        params["user"] = params["user"] or ROOT
    connection = connection_from_params(params)

    def check() -> None:
        """Raise ``Refused`` if an endpoint would reject the client certificate once authentication is enabled."""
        for endpoint in params["endpoints"]:
            check_certificate(endpoint, connection, transport=params["transport"])

    with open_accounts(params, connection, dry=module.check_mode) as accounts:
        ends_watches = bool(params["internal"].get("ends_watches"))
        return converge_authentication(accounts, build_request(params), check, caller_ends_watches=ends_watches)


def main() -> None:
    """Parse the options, enable or disable authentication, manage the listed users, and exit with the result."""
    user = {
        "name": {"type": "str", "required": True},
        "password": {"type": "str", "no_log": True},
        "certificate": {"type": "bool", "default": False},
        **{access: {"type": "list", "elements": "str"} for access in ACCESS},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    }
    own = {
        "state": {"type": "str", "choices": ["enabled", "disabled"]},
        "new_password": {"type": "str", "no_log": True},
        "users": {"type": "list", "elements": "dict", "default": [], "options": user},
        "internal": {"type": "dict", "default": {}},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
