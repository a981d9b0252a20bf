# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the changes of a cluster's authentication and users, and describe them in the terms of the inventory."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from ...module_utils._client.key_range import KeyRange
from ...module_utils._cluster.users.changes import ROOT, Permissions
from ...module_utils._cluster.users.comparison import (
    AccountsDifference,
    AuthRequest,
    ListedUser,
    UserDifference,
    compare_accounts,
    decode_permissions,
)
from ...module_utils._cluster.users.read_access import list_replaced_logins, may_replace_login, reduces_read_access
from ...module_utils._core.accounts import ObservedAccounts, ObservedUser
from ...module_utils._core.text import key_text
from .planned_changes import PlannedChange

_AUTHENTICATION = "authentication"
_TURNED_ON = "clients must log in"
_WITHOUT_AUTHENTICATION = "Every client that can connect may then read, write and delete every key, and change users."
_PASSWORD_IF_DIFFERENT = "password will be set if different"
# By convention, nearly all keys begin with a slash.
_WIDEST_RANGES = {KeyRange.of_prefix(b""): "every key", KeyRange.of_prefix(b"/"): "every key that begins with /"}


@dataclasses.dataclass(frozen=True)
class AccessReduction:
    """A loss of read access that the task for users may cause.

    :ivar is_certain: false if only the task can find out whether a client loses access.
    :ivar replaced_logins: the users whose password or login method is known to change.
    """

    is_certain: bool
    replaced_logins: tuple[str, ...] = ()


class UsersPlan(t.NamedTuple):
    """The changes of authentication and users, and the ``names`` of the listed users that they concern."""

    changes: tuple[PlannedChange, ...] = ()
    names: tuple[str, ...] = ()
    reduction: AccessReduction | None = None


def plan_users(request: AuthRequest, observed: ObservedAccounts | None) -> UsersPlan:
    """Return the changes that the module ``auth`` makes for a request, in which the passwords may be masked.

    If the observed state is unknown, everything in the request is announced as an uncertain change.
    """
    if observed is not None and not observed.problem:
        with contextlib.suppress(KeyError, ValueError):  # an incomplete or invalid answer of the host
            return _plan_difference(compare_accounts(request, observed))
    may_reduce = request.state == "enabled" or (request.state is None and bool(request.users or request.new_password))
    reduction = AccessReduction(is_certain=False) if may_reduce else None
    return UsersPlan(tuple(_describe_request(request)), tuple(user.name for user in request.users), reduction)


def empty_accounts(request: AuthRequest) -> ObservedAccounts:
    """Return the state of a new cluster, in which none of the request's users exists."""
    names = (request.user or ROOT, *(user.name for user in request.users))
    return ObservedAccounts(users=tuple(map(ObservedUser, names)))


def _plan_difference(difference: AccountsDifference) -> UsersPlan:
    users = [user for user in difference.users if user.calls or user.has_untested_login]
    is_protected = difference.was_enabled and difference.enabled
    changes = [change for user in users for change in _describe_user(user, is_protected=is_protected)]
    own = difference.own_user
    if difference.enables:
        changes += _describe_root(own)
        changes.append(PlannedChange("auth-enable", _AUTHENTICATION, (), f"will be turned on, {_TURNED_ON}"))
    elif difference.sets_new_password:
        description = "password changes" if own.login else _PASSWORD_IF_DIFFERENT
        changes.append(_change("user-password", own.name, description, certain=bool(own.login)))
    if difference.disables:
        warning = f"Authentication is turned off. {_WITHOUT_AUTHENTICATION}"
        changes.append(PlannedChange("auth-disable", _AUTHENTICATION, (), "will be turned off", warning=warning))
    return UsersPlan(tuple(changes), tuple(user.listed.name for user in users), _find_reduction(difference))


def _find_reduction(difference: AccountsDifference) -> AccessReduction | None:
    if reduces_read_access(difference):
        return AccessReduction(is_certain=True, replaced_logins=tuple(list_replaced_logins(difference)))
    return AccessReduction(is_certain=False) if may_replace_login(difference) else None


def _describe_request(request: AuthRequest) -> t.Iterator[PlannedChange]:
    """Yield an uncertain change for everything that a request may change in a cluster whose users are unknown."""
    for user in request.users:
        if user.state == "present":
            yield _change("user-set", user.name, f"will be set if different, {_summarize(user)}", certain=False)
        else:
            yield _change("user-remove", user.name, "will be removed if it exists", certain=False)
    if request.user and request.new_password:
        yield _change("user-password", request.user, _PASSWORD_IF_DIFFERENT, certain=False)
    elif request.user and request.state == "enabled":
        yield _change("user-password", request.user, "password will be set if authentication is off", certain=False)
    if request.state == "enabled":
        yield PlannedChange(
            "auth-enable", _AUTHENTICATION, (), f"will be turned on if it is off, {_TURNED_ON}", certain=False
        )
    elif request.state == "disabled":
        warning = f"Authentication is turned off if it is on. {_WITHOUT_AUTHENTICATION}"
        description = "will be turned off if it is on"
        yield PlannedChange("auth-disable", _AUTHENTICATION, (), description, certain=False, warning=warning)


def _describe_root(root: ObservedUser) -> t.Iterator[PlannedChange]:
    """Yield the changes of the user root, which is created or recreated before authentication is turned on."""
    if root.roles is None:
        yield _change("user-add", ROOT, "will be created, logs in with a password, may do everything")
    else:
        yield _change("user-password", ROOT, _PASSWORD_IF_DIFFERENT, certain=False)
        yield from _describe_roles(ROOT, root.roles)


def _describe_user(user: UserDifference, *, is_protected: bool) -> t.Iterator[PlannedChange]:
    """Yield the changes of a listed user that differs, or that may differ.

    :param is_protected: whether permissions are enforced both before and after the run.
    """
    listed, observed, desired = user.listed, user.observed, user.listed.permissions
    if desired is None:
        description = (
            "will be removed" if observed.roles is not None else "does not exist, but its role will be removed"
        )
        yield _change("user-remove", listed.name, description)
    elif observed.roles is None:
        yield _change("user-add", listed.name, f"will be created, {_summarize(listed)}")
    else:
        before = (decode_permissions(observed.permissions) if listed.name in observed.roles else None) or {}
        if before != desired:
            warning = _warn_of_wide_access(listed.name, before, desired) if is_protected else ""
            yield _change("user-permissions", listed.name, _describe_permissions(before, desired), warning=warning)
        yield from _describe_roles(listed.name, observed.roles)
        yield from _describe_login(user)


def _describe_roles(name: str, roles: t.Collection[str]) -> t.Iterator[PlannedChange]:
    """Yield the change that leaves a user with only the role of its own name."""
    phrases = [] if name in roles else [f"gets the role {name}"]
    phrases += [f"loses the role {role}" for role in sorted(roles) if role != name]
    if phrases:
        yield _change("user-roles", name, ", ".join(phrases))


def _describe_login(user: UserDifference) -> t.Iterator[PlannedChange]:
    """Yield the change of an existing user's password or login method."""
    listed, calls = user.listed, {call.name for call in user.calls}
    if "UserAdd" in calls:
        description = f"will be recreated, to log in with {_login_method(listed)}"
        yield _change("user-login", listed.name, description)
    elif "UserChangePassword" in calls:
        yield _change("user-password", listed.name, "password changes")
    elif user.has_untested_login and listed.certificate:
        yield _change("user-login", listed.name, "login by certificate will be set if different", certain=False)
    elif user.has_untested_login:
        yield _change("user-password", listed.name, _PASSWORD_IF_DIFFERENT, certain=False)


def _summarize(user: ListedUser) -> str:
    """Return how a user logs in, and what the user may do."""
    keys_by_verb = _merge_verbs(*(_keys_for(verb, user.permissions or {}) for verb in ("read", "write")))
    allowed = [f"may {verb} {_format_keys(keys)}" for verb, keys in keys_by_verb.items() if keys]
    return f"logs in with {_login_method(user)}, {'; '.join(allowed) or 'may use no keys'}"


def _login_method(user: ListedUser) -> str:
    return "a certificate" if user.certificate else "a password"


def _describe_permissions(before: Permissions, after: Permissions) -> str:
    """Return a phrase such as ``may now write /* (was /app/*)``."""
    read, write = ((_keys_for(verb, before), _keys_for(verb, after)) for verb in ("read", "write"))
    phrases = []
    for verb, (previous, desired) in _merge_verbs(read, write).items():
        if previous and not desired:
            phrases.append(f"may no longer {verb} {_format_keys(previous)}")
        elif previous != desired:
            was = f" (was {_format_keys(previous)})" if previous else ""
            phrases.append(f"may now {verb} {_format_keys(desired)}{was}")
    return "; ".join(phrases)


def _warn_of_wide_access(name: str, before: Permissions, after: Permissions) -> str:
    """Return a warning if a user's permissions no longer keep it from the keys of others, or else an empty string."""
    had: dict[str, frozenset[KeyRange]] = {verb: frozenset() for verb in ("read", "write")}
    for widest, keys in _WIDEST_RANGES.items():
        had = {verb: ranges | (_keys_for(verb, before) & {widest}) for verb, ranges in had.items()}
        verbs = [verb for verb, ranges in had.items() if not ranges and widest in _keys_for(verb, after)]
        if verbs:
            return f"The user {name} gets the permission to {' and '.join(verbs)} {keys}."
    return ""


def _keys_for(verb: str, permissions: Permissions) -> frozenset[KeyRange]:
    """Return the ranges that the permissions allow to ``read`` or to ``write``."""
    return frozenset(keys for keys, access in permissions.items() if access in (verb, "readwrite"))


_Value = t.TypeVar("_Value")


def _merge_verbs(read: _Value, write: _Value) -> dict[str, _Value]:
    """Return the values by verb, with one verb for both if they are equal."""
    return {"read and write": read} if read == write else {"read": read, "write": write}


def _format_keys(ranges: t.Iterable[KeyRange]) -> str:
    return ", ".join(sorted(map(str, ranges)))


def _change(code: str, name: str, description: str, *, certain: bool = True, warning: str = "") -> PlannedChange:
    """Return a change of a user. Keys and roles come from a host, and must not add lines to the plan."""
    return PlannedChange(code, f"user {name}", (), key_text(description.encode(errors="replace")), certain, warning)
