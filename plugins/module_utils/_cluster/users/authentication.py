# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enable or disable authentication, and manage users that each have a role of the same name."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.errors import InvalidInput
from .accounts import Accounts
from .changes import ROOT, User, group_permissions_by_access, parse_permissions

UserDiff = t.Dict[str, t.Any]


@dataclasses.dataclass(frozen=True)
class ListedUser:
    """An element of the option ``users``. ``access`` has the user's key ranges by kind of access, such as ``read``."""

    name: str
    password: str | None = dataclasses.field(default=None, repr=False)
    certificate: bool = False
    state: str = "present"
    access: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class AuthRequest:
    """The options of the module ``auth``, which documents them. ``user`` and ``password`` are the login."""

    state: str | None = None
    user: str | None = None
    password: str = dataclasses.field(default="", repr=False)
    new_password: str = dataclasses.field(default="", repr=False)
    users: tuple[ListedUser, ...] = ()


def converge_authentication(accounts: Accounts, request: AuthRequest, check: t.Callable[[], None]) -> dict[str, t.Any]:
    """Bring the users and authentication to the desired state.

    Users that are not listed are left unchanged.

    :param check: called before any change if authentication is to be enabled. It raises an error if the module could
        not log in afterwards.
    """
    validate_users(request.users, request.user)
    before = accounts.enabled()
    after = before if request.state is None else request.state == "enabled"
    password = request.new_password or request.password
    if after and not before:
        if request.user != ROOT or not password:
            raise InvalidInput(
                "Only root can enable authentication.",
                remedy="Set user to root, and password to the password that root should have.",
            )
        check()
    users = [_converge_user(accounts, listed) for listed in request.users]
    if after and not before:
        accounts.enable(password)
        for listed in request.users:  # etcd checks passwords only once authentication is enabled
            _converge_user(accounts, listed)
    elif request.new_password:
        _change_password(accounts, request.user or "", request.new_password)
    if before and not after:
        accounts.disable()
    sides: dict[str, dict[str, t.Any]] = {"before": {"enabled": before}, "after": {"enabled": after}}
    for listed, shown in zip(request.users, users):
        for side, user in zip(sides.values(), shown):
            if user is not None:
                side[listed.name] = user
    return {"changed": accounts.changed, "enabled": after, "was_enabled": before, "diff": sides}


def validate_users(users: t.Sequence[ListedUser], login: str | None) -> None:
    """Check the option ``users``. ``login`` is the user that the module logs in as."""
    for user in users:
        if any(other.name == user.name and other != user for other in users):
            raise InvalidInput(
                f"{user.name} is in users more than once, with different options.",
                remedy="Keep one entry for each user.",
            )
        if user.name == ROOT:
            raise InvalidInput(
                "root must not be listed in users.",
                remedy="Remove root from users. To change its password, set password and new_password.",
            )
        if user.name == login:
            raise InvalidInput(
                f"{login} is the user that this module logs in with, and would lose the role root.",
                remedy="Remove this user from users, or log in as another user.",
            )
        if user.state == "present" and bool(user.password) == user.certificate:
            raise InvalidInput(f"{user.name} needs a way to log in.", remedy="Set either password or certificate.")


def _converge_user(accounts: Accounts, listed: ListedUser) -> tuple[UserDiff | None, UserDiff | None]:
    """Create, update or remove one user together with the role of the same name.

    The user loses any other role. Return the user's permissions before and after the change, for the diff. Each is
    ``None`` if the user does not exist at that time.
    """
    name = listed.name
    desired = parse_permissions(listed.access) if listed.state == "present" else None
    roles, permissions = accounts.roles_of(name), accounts.permissions_of(name)
    before = None if roles is None else group_permissions_by_access(permissions)
    if desired is None:
        accounts.remove_user(name, roles)
        accounts.change_role(name, permissions, None)
        return before, None
    accounts.change_role(name, permissions, desired)
    user = User(name, listed.password, certificate=listed.certificate, roles=(name,))
    renewed = accounts.change_user(user, roles)
    return before, {**group_permissions_by_access(desired), **({"login": "changed"} if renewed else {})}


def _change_password(accounts: Accounts, user: str, password: str) -> None:
    """Set the password of an existing user, and log in with the new password."""
    roles = accounts.roles_of(user)
    if roles is not None:
        accounts.change_user(User(user, password, append=True), roles, set_unseen=True)
        accounts.roles_of(user)  # any request logs in with the new password
