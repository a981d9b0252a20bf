# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the desired authentication and users with the observed state. This module does no I/O.

The plan announces the result of this comparison, and the module ``auth`` applies it.
"""

from __future__ import annotations

import base64
import dataclasses
import typing as t

from ..._client.key_range import KeyRange
from ..._core.accounts import ObservedAccounts, ObservedPermission, ObservedUser
from .changes import (
    ACCESS,
    ROOT,
    Call,
    Calls,
    Grants,
    Permissions,
    User,
    combine_grants,
    parse_permissions,
    role_calls,
    user_calls,
)


@dataclasses.dataclass(frozen=True)
class ListedUser:
    """An element of the option ``users``. ``access`` has the user's key ranges by kind of access, such as ``read``."""

    name: str
    password: str | None = dataclasses.field(default=None, repr=False)
    certificate: bool = False
    state: str = "present"
    access: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)

    @classmethod
    def from_options(cls, options: t.Mapping[str, t.Any]) -> ListedUser:
        """Build the user from its options, of which only ``name`` is required."""
        return cls(
            options["name"],
            options.get("password"),
            bool(options.get("certificate")),
            options.get("state") or "present",
            {access: options.get(access) for access in ACCESS},
        )

    @property
    def permissions(self) -> Permissions | None:
        """The desired permissions of the user's role, or ``None`` if the user is to be absent."""
        return parse_permissions(self.access) if self.state == "present" else None


@dataclasses.dataclass(frozen=True)
class AuthRequest:
    """The options of the module ``auth``, which documents them. ``user`` and ``password`` are the login."""

    state: str | None = None
    user: str | None = None
    password: str = dataclasses.field(default="", repr=False)
    new_password: str = dataclasses.field(default="", repr=False)
    users: tuple[ListedUser, ...] = ()


@dataclasses.dataclass(frozen=True)
class UserDifference:
    """How a listed user and its role differ from their observed state.

    :ivar calls: the API calls that remove the known differences.
    :ivar has_untested_login: whether the password or the login method may differ too, which only a login can show.
    """

    listed: ListedUser
    observed: ObservedUser
    calls: Calls = dataclasses.field(repr=False)
    has_untested_login: bool = False


@dataclasses.dataclass(frozen=True)
class AccountsDifference:
    """How authentication and users differ from their observed state.

    :ivar users: one entry for each listed user, even if the user does not differ.
    :ivar own_user: the user that the clients log in as, or root if they do not log in.
    :ivar sets_new_password: whether ``own_user`` exists, and is not known to have the request's new password.
    """

    was_enabled: bool
    enabled: bool
    users: tuple[UserDifference, ...]
    own_user: ObservedUser
    sets_new_password: bool

    @property
    def enables(self) -> bool:
        """Whether authentication is to be turned on."""
        return self.enabled and not self.was_enabled

    @property
    def disables(self) -> bool:
        """Whether authentication is to be turned off."""
        return self.was_enabled and not self.enabled


def compare_accounts(request: AuthRequest, observed: ObservedAccounts) -> AccountsDifference:
    """Return how the observed state differs from the request.

    :raises KeyError: a listed user or the request's own user was not observed.
    :raises ValueError: an observed permission is not valid.
    """
    enabled = observed.enabled if request.state is None else request.state == "enabled"
    users = {user.name: user for user in observed.users}
    own_user = users[request.user or ROOT]
    has_new_password = bool(request.user and request.new_password)
    return AccountsDifference(
        was_enabled=observed.enabled,
        enabled=enabled,
        users=tuple(
            compare_user(listed, users[listed.name], can_log_in=observed.enabled or enabled) for listed in request.users
        ),
        own_user=own_user,
        sets_new_password=has_new_password and own_user.roles is not None and own_user.login != "accepted",
    )


def compare_user(listed: ListedUser, observed: ObservedUser, *, can_log_in: bool) -> UserDifference:
    """Return how a user and the role of the same name differ from their observed state. The user loses other roles.

    :param can_log_in: whether authentication is enabled now or will be enabled. Otherwise etcd cannot check passwords,
        and the password and the login method of an existing user stay as they are.
    """
    name, desired = listed.name, listed.permissions
    grants = None if observed.permissions is None else _decode_grants(observed.permissions)
    for_role = role_calls(name, grants, desired)
    if desired is None:
        removal = () if observed.roles is None else (Call("UserDelete", {"name": name}),)
        return UserDifference(listed, observed, (*removal, *for_role))
    user = User(name, listed.password, certificate=listed.certificate, roles=(name,))
    return UserDifference(
        listed,
        observed,
        (*for_role, *user_calls(user, observed.roles, observed.login)),
        has_untested_login=can_log_in and observed.roles is not None and not observed.login,
    )


def encode_grants(grants: Grants | None) -> tuple[ObservedPermission, ...] | None:
    """Convert a role's grants to the form in which a module can return them."""
    if grants is None:
        return None
    return tuple(ObservedPermission(access, **keys.request) for keys, access in grants)


def decode_permissions(permissions: t.Sequence[ObservedPermission] | None) -> Permissions | None:
    """Return the access that the result of ``encode_grants`` gives to each key range.

    :raises ValueError: a key is not valid Base64, or a kind of access is unknown.
    """
    return None if permissions is None else combine_grants(_decode_grants(permissions))


def _decode_grants(permissions: t.Sequence[ObservedPermission]) -> Grants:
    if any(permission.access not in ACCESS for permission in permissions):
        raise ValueError("A permission has an unknown kind of access.")
    return [
        (KeyRange(base64.b64decode(permission.key), base64.b64decode(permission.range_end)), permission.access)
        for permission in permissions
    ]
