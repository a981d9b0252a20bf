# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List all users and roles of a cluster."""

from __future__ import annotations

import typing as t

from .accounts import Accounts
from .changes import combine_grants, group_permissions_by_access


def list_accounts(accounts: Accounts) -> dict[str, t.Any]:
    """Return the result of the module ``auth_info``, without users and roles that are deleted while it is read."""
    roles_by_user = {name: accounts.roles_of(name) for name in accounts.user_names()}
    grants_by_role = {name: accounts.grants_of(name) for name in accounts.role_names()}
    permissions_by_role = {
        name: combine_grants(grants) for name, grants in grants_by_role.items() if grants is not None
    }
    return {
        "enabled": accounts.enabled(),
        "users": [{"name": name, "roles": sorted(roles)} for name, roles in roles_by_user.items() if roles is not None],
        "roles": [
            {"name": name, "permissions": group_permissions_by_access(permissions)}
            for name, permissions in permissions_by_role.items()
        ],
        "warnings": [
            f"The permission {keys} of the role {name} cannot be written exactly. Do not pass it to quorum.etcd.role."
            for name, permissions in permissions_by_role.items()
            for keys in permissions
            if not keys.has_notation
        ],
    }
