# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enable or disable authentication, and manage users that each have a role of the same name."""

from __future__ import annotations

import contextlib
import typing as t

from ..._core.accounts import ObservedAccounts, ObservedUser
from ..._core.errors import InvalidInput, QuorumError
from .accounts import Accounts
from .changes import ROOT, User, group_permissions_by_access, sets_login
from .comparison import (
    AccountsDifference,
    AuthRequest,
    ListedUser,
    UserDifference,
    compare_accounts,
    compare_user,
    decode_permissions,
    encode_grants,
)
from .read_access import OPEN_WATCHES_WARNING, reduces_read_access


def converge_authentication(
    accounts: Accounts, request: AuthRequest, check: t.Callable[[], None], *, caller_ends_watches: bool = False
) -> dict[str, t.Any]:
    """Bring the users and authentication to the desired state.

    Users that are not listed are left unchanged. The details of an error also have ``access_reduced``.

    :param check: called before any change if authentication is to be enabled. It raises an error if the module could
        not log in afterwards.
    :param caller_ends_watches: whether the caller restarts the members, so that open watches need no warning.
    """
    with _adding_to_errors(access_reduced=False):
        validate_users(request.users, request.user)
        difference = compare_accounts(request, read_accounts(accounts, request))
        if difference.enables:
            _require_root_login(request)
            check()
    is_access_reduced = reduces_read_access(difference)
    users = {user.listed.name: user for user in difference.users}.values()  # a user may be listed twice
    with _adding_to_errors(access_reduced=is_access_reduced):
        _apply_differences(accounts, request, difference, users)
    return {
        **({"warnings": [OPEN_WATCHES_WARNING]} if is_access_reduced and not caller_ends_watches else {}),
        "changed": accounts.changed,
        "access_reduced": is_access_reduced,
        "enabled": difference.enabled,
        "was_enabled": difference.was_enabled,
        "diff": {
            "before": {"enabled": difference.was_enabled, **_show_observed(users)},
            "after": {"enabled": difference.enabled, **_show_desired(users)},
        },
    }


@contextlib.contextmanager
def _adding_to_errors(**details: bool) -> t.Iterator[None]:
    try:
        yield
    except QuorumError as error:
        error.details.update(details)
        raise


def _require_root_login(request: AuthRequest) -> None:
    if request.user != ROOT or not (request.new_password or request.password):
        raise InvalidInput(
            "Only root can enable authentication.",
            remedy="Set user to root, and password to the password that root should have.",
        )


def _apply_differences(
    accounts: Accounts, request: AuthRequest, difference: AccountsDifference, users: t.Collection[UserDifference]
) -> None:
    for user in users:
        _apply_difference(accounts, user)
    if difference.enables:
        accounts.enable(request.new_password or request.password)
        for listed in (user.listed for user in users if user.has_untested_login):
            observed = _read_user(accounts, listed, can_log_in=True)
            _apply_difference(accounts, compare_user(listed, observed, can_log_in=True))
    elif difference.sets_new_password:
        _change_password(accounts, difference.own_user, request.new_password)
    if difference.disables:
        accounts.disable()


def read_accounts(accounts: Accounts, request: AuthRequest) -> ObservedAccounts:
    """Read whether authentication is enabled, root, the request's own user, and the listed users.

    The test logins take most of the time, because etcd hashes each password with bcrypt.
    """
    enabled = accounts.enabled()
    own_user = ListedUser(request.user or ROOT, request.new_password if request.user else None)
    users = {user.name: user for user in (ListedUser(ROOT), own_user, *request.users)}
    return ObservedAccounts(enabled, tuple(_read_user(accounts, user, can_log_in=enabled) for user in users.values()))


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


def _read_user(accounts: Accounts, listed: ListedUser, *, can_log_in: bool) -> ObservedUser:
    """Read a user and the role of the same name, and test the user's desired login if possible."""
    roles, grants = accounts.roles_of(listed.name), accounts.grants_of(listed.name)
    has_login = listed.state == "present" and (listed.certificate or listed.password)
    login = (
        accounts.log_in(listed.name, listed.password or "") if can_log_in and has_login and roles is not None else ""
    )
    return ObservedUser(listed.name, roles, encode_grants(grants), "" if login == "off" else login)


def _apply_difference(accounts: Accounts, user: UserDifference) -> None:
    if user.listed.state == "present":
        accounts.refuse_loss_of_root(user.listed.name, user.calls)
    accounts.apply_calls(user.calls)


def _show_observed(users: t.Iterable[UserDifference]) -> dict[str, t.Any]:
    """Describe each user that existed, for the diff."""
    return {
        user.listed.name: {
            **group_permissions_by_access(decode_permissions(user.observed.permissions)),
            **({"roles": sorted(user.observed.roles)} if _has_different_roles(user) else {}),
        }
        for user in users
        if user.observed.roles is not None
    }


def _show_desired(users: t.Iterable[UserDifference]) -> dict[str, t.Any]:
    """Describe each user that is to exist, for the diff."""
    return {
        user.listed.name: {
            **group_permissions_by_access(user.listed.permissions),
            **({"roles": [user.listed.name]} if _has_different_roles(user) else {}),
            **({"login": "changed"} if sets_login(user.calls) else {}),
        }
        for user in users
        if user.listed.state == "present"
    }


def _has_different_roles(user: UserDifference) -> bool:
    """Return whether the user exists, and does not have exactly the role of the same name."""
    return user.observed.roles not in (None, (user.listed.name,))


def _change_password(accounts: Accounts, user: ObservedUser, password: str) -> None:
    """Set the password of an existing user, and log in with the new password."""
    accounts.change_user(User(user.name, password, append=True), user.roles, set_unseen=True)
    accounts.roles_of(user.name)  # any request logs in with the new password
