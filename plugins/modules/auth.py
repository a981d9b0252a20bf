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
  - If the module is interrupted, run it again.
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
        C(name:password).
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
        and holds these permissions.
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
from ..module_utils._cluster.users.accounts import Accounts, open_accounts
from ..module_utils._cluster.users.changes import ACCESS, ROOT, User, parse_permissions, show_permissions
from ..module_utils._core.errors import InvalidInput
from ..module_utils._module_support.argspec import ArgumentSpec, connection_from_params, connection_spec, run_module

UserDiff = t.Dict[str, t.Any]


def converge(accounts: Accounts, params: t.Mapping[str, t.Any], check: t.Callable[[], None]) -> dict[str, t.Any]:
    """Bring the users and authentication to the desired state.

    Return ``changed``, ``enabled``, ``was_enabled`` and ``diff``.

    Each user has a role of the same name. Enabling authentication also creates root, with ``new_password`` or else
    ``password``. Users that are not listed are left unchanged. Unless authentication is being enabled, ``new_password``
    changes the password of the user that logs in. Without ``state``, authentication stays enabled or disabled.

    :param check: called before any change if authentication is to be enabled. It raises an error if the module could
        not log in afterwards.
    :raises QuorumError: an option is invalid, authentication is to be enabled without the user root and a password, or
        a request to etcd failed.
    """
    _validate(params["users"], params["user"])
    before = accounts.enabled()
    after = before if params["state"] is None else params["state"] == "enabled"
    password = params["new_password"] or params["password"]
    if after and not before:
        if params["user"] != ROOT or not password:
            raise InvalidInput(
                "Only root can enable authentication.",
                remedy="Set user to root, and password to the password that root should have.",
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
    return {"changed": accounts.changed, "enabled": after, "was_enabled": before, "diff": sides}


def _validate(users: t.Sequence[t.Mapping[str, t.Any]], login: str | None) -> None:
    """Check the option ``users``. ``login`` is the user that the module logs in as.

    :raises InvalidInput: a user is listed twice with different options, is root or ``login``, or has the state
        ``present`` without exactly one of a password and a certificate.
    """
    for user in users:
        if any(other["name"] == user["name"] and other != user for other in users):
            raise InvalidInput(
                f"{user['name']} is in users more than once, with different options.",
                remedy="Keep one entry for each user.",
            )
        if user["name"] == ROOT:
            raise InvalidInput(
                "root must not be listed in users.",
                remedy="Remove root from users. To change its password, set password and new_password.",
            )
        if user["name"] == login:
            raise InvalidInput(
                f"{login} is the user that this module logs in with, and would lose the role root.",
                remedy="Remove this user from users, or log in as another user.",
            )
        if user["state"] == "present" and bool(user["password"]) == user["certificate"]:
            raise InvalidInput(f"{user['name']} needs a way to log in.", remedy="Set either password or certificate.")


def _converge_user(accounts: Accounts, options: t.Mapping[str, t.Any]) -> tuple[UserDiff | None, UserDiff | None]:
    """Create, update or remove one user together with the role of the same name.

    The user loses any other role. Return the user's permissions before and after the change, for the diff. Each is
    ``None`` if the user does not exist at that time.

    The second value also has the key ``login`` if the user was created or received a new password.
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
    """Connect to etcd, enable or disable authentication, manage the listed users, and return the module's result.

    If a password is given without a user, the module logs in as root.

    :raises Refused: authentication is to be enabled, but an endpoint would then reject the client certificate.
    """
    params = {**module.params}
    if params["password"]:
        params["user"] = params["user"] or ROOT
    connection = connection_from_params(params)

    def check() -> None:
        """Raise ``Refused`` if an endpoint would reject the client certificate once authentication is enabled."""
        for endpoint in params["endpoints"]:
            check_certificate(endpoint, connection, transport=params["transport"])

    with open_accounts(params, connection, dry=module.check_mode) as accounts:
        return converge(accounts, params, check)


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
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
