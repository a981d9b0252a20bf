#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: auth
short_description: Enable or disable the authentication of a cluster
version_added: 0.1.0
description:
  - Enables or disables a cluster's authentication, and manages any number of users in the same call.
  - To enable it, the module creates the role and the user V(root) with O(password), and logs in. If it is interrupted,
    run it again.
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
      - Passwords are never shown.
  idempotent:
    support: partial
    details:
      - While authentication is off, etcd compares no passwords, and O(new_password) is set each time.
options:
  state:
    description: Whether authentication is on. Where it is not set, it stays as it is.
    type: str
    choices:
      - enabled
      - disabled
  user:
    description:
      - The user to log in as. Where only O(password) is set, it is V(root), as it must be to enable authentication.
      - Where it is not set, the name in the environment variable E(ETCDCTL_USER) is used, which may look like
        C(name:password).
    type: str
    aliases:
      - login_user
  new_password:
    description: The password that O(user) gets instead of O(password). It is changed last.
    type: str
  users:
    description:
      - Users, each with its permissions. The role of the same name holds them, and is the only role of the user.
      - Users that are not listed stay as they are.
      - While authentication is off, etcd compares no passwords, and those of users that exist stay as they are.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The user. V(root) is not one of them.
        type: str
        required: true
      password:
        description: Its password. Required unless O(users[].certificate=true).
        type: str
      certificate:
        description: Whether it logs in by a client certificate with its name instead, over gRPC.
        type: bool
        default: false
      read:
        description: Keys that it may read, as in O(quorum.etcd.role#module:permissions).
        type: list
        elements: str
      write:
        description: Keys that it may write and delete.
        type: list
        elements: str
      readwrite:
        description: Keys that it may read, write and delete.
        type: list
        elements: str
      state:
        description: Whether the user exists. The role of the same name is removed with it.
        type: str
        choices:
          - present
          - absent
        default: present
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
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
    password: "{{ vaulted_root_password }}"
"""

RETURN = r"""
enabled:
  description: Whether authentication is on now, or would be in check mode.
  returned: success
  type: bool
  sample: true
remedy:
  description: What to do next.
  returned: failure
  type: str
  sample: Set password.
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.auto import check_certificate
from ..module_utils._cluster.users.accounts import Accounts, accounts_of
from ..module_utils._cluster.users.changes import ACCESS, ROOT, User, parse_permissions, show_permissions
from ..module_utils._core.errors import InvalidInput
from ..module_utils._module_support.argspec import ArgumentSpec, connection_of, connection_spec, run_module

Shown = t.Dict[str, t.Any]


def converge(accounts: Accounts, params: t.Mapping[str, t.Any], check: t.Callable[[], None]) -> dict[str, t.Any]:
    """Bring the users and authentication to the desired state, and return the module's result with its ``diff``.

    :param check: called before authentication is enabled. It raises an error if the module could not log in afterwards.
    :raises QuorumError: an option is invalid, or a request to etcd failed.
    """
    _validate(params["users"], params["user"])
    before = accounts.enabled()
    after = before if params["state"] is None else params["state"] == "enabled"
    password = params["new_password"] or params["password"]
    if after and not before:
        if params["user"] != ROOT or not password:
            raise InvalidInput(
                "Only root can enable authentication.",
                remedy="Set user to root, and password to the one that it gets.",
            )
        check()
    users = [_converge_user(accounts, options) for options in params["users"]]
    if after and not before:
        accounts.enable(password)
        for options in params["users"]:  # etcd checks passwords only once authentication is enabled
            _converge_user(accounts, options)
    elif params["new_password"]:
        _change_password(accounts, params["user"], params["new_password"])
    if before and not after:
        accounts.disable()
    sides = {"before": {"enabled": before}, "after": {"enabled": after}}
    for options, shown in zip(params["users"], users):
        for side, user in zip(sides.values(), shown):
            if user is not None:
                side[options["name"]] = user
    return {"changed": accounts.changed, "enabled": after, "diff": sides}


def _validate(users: t.Sequence[t.Mapping[str, t.Any]], login: str | None) -> None:
    """Check the option ``users``. ``login`` is the user that the module logs in as.

    :raises InvalidInput: a user is listed twice with different options, is root or ``login``, or does not have exactly
        one of a password and a certificate.
    """
    for user in users:
        if any(other["name"] == user["name"] and other != user for other in users):
            raise InvalidInput(
                f"{user['name']} is in users more than once, with different options.",
                remedy="Keep one entry for each user.",
            )
        if user["name"] == ROOT:
            raise InvalidInput("root is not one of the users.", remedy="Set password and new_password for it.")
        if user["name"] == login:
            raise InvalidInput(
                f"{login} is the user that this module logs in with, and would lose the role root.",
                remedy="Leave it out, or log in as another user.",
            )
        if user["state"] == "present" and bool(user["password"]) == user["certificate"]:
            raise InvalidInput(f"{user['name']} needs a way to log in.", remedy="Set either password or certificate.")


def _converge_user(accounts: Accounts, options: t.Mapping[str, t.Any]) -> tuple[Shown | None, Shown | None]:
    """Create, update or remove one user together with the role of the same name.

    Returns the user's permissions before and after the change, for the diff. Each is ``None`` if the user does not
    exist at that time.
    """
    name = options["name"]
    desired = parse_permissions(options) if options["state"] == "present" else None
    roles, permissions = accounts.roles_of(name), accounts.permissions_of(name)
    before = None if roles is None else show_permissions(permissions)
    if desired is None:
        accounts.remove_user(name, roles)
        accounts.change_role(name, permissions, None)
        return before, None
    accounts.change_role(name, permissions, desired)
    user = User(name, options["password"], certificate=options["certificate"], roles=(name,))
    renewed = accounts.change_user(user, roles)
    return before, {**show_permissions(desired), **({"login": "changed"} if renewed else {})}


def _change_password(accounts: Accounts, user: str, password: str) -> None:
    """Set the password of an existing user, and log in with the new password. Do nothing if the user does not exist."""
    roles = accounts.roles_of(user)
    if roles is not None:
        accounts.change_user(User(user, password, append=True), roles, set_unseen=True)
        accounts.roles_of(user)  # any request logs in with the new password


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Connect to etcd, converge authentication and users, and return the module's result."""
    params = {**module.params}
    if params["password"]:
        params["user"] = params["user"] or ROOT
    connection = connection_of(params)

    def check() -> None:
        for endpoint in params["endpoints"]:
            check_certificate(endpoint, connection, transport=params["transport"])

    with accounts_of(params, connection, dry=module.check_mode) as accounts:
        return converge(accounts, params, check)


def main() -> None:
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
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
