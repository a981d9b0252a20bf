# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compute the API calls that give users and roles their desired state. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._client.key_range import KeyRange
from ..._core.errors import InvalidInput, Refused

ACCESS = ("read", "write", "readwrite")
ROOT = "root"

Permissions = t.Mapping[KeyRange, str]
"""The permissions of a role: a value from ``ACCESS`` for each key range."""

Grants = t.Collection[t.Tuple[KeyRange, str]]
"""The entries that etcd stores for a role. A key range can have several entries, which all apply."""

Calls = t.Tuple["Call", ...]


class Call(t.NamedTuple):
    """A call of etcd's API that changes users or roles. The request may hold a password: it must never be shown."""

    name: str
    request: t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True)
class User:
    """The desired state of a user.

    With ``certificate``, the user has no password, and logs in with a client certificate that has its name. ``roles``
    is the complete list of its roles. With ``append``, the user also keeps its other roles.
    """

    name: str
    password: str | None = dataclasses.field(default=None, repr=False)
    certificate: bool = False
    roles: tuple[str, ...] = ()
    append: bool = False


def parse_permissions(keys_by_access: t.Mapping[str, t.Iterable[str] | None]) -> dict[KeyRange, str]:
    """Convert ``{access: [key range, ...]}`` to ``{key range: access}``. Read and write combine to ``readwrite``.

    :raises InvalidInput: a range is an empty string, or contains no keys.
    """
    return combine_grants([(KeyRange.parse(text), kind) for kind in ACCESS for text in keys_by_access.get(kind) or ()])


def combine_grants(grants: Grants) -> dict[KeyRange, str]:
    """Return the access that all grants together give to each key range."""
    permissions: dict[KeyRange, str] = {}
    for keys, access in grants:
        permissions[keys] = _combine_access(permissions.get(keys), access)
    return permissions


def group_permissions_by_access(permissions: Permissions | None) -> dict[str, list[str]]:
    """Convert permissions to ``{access: [key range, ...]}``, with sorted ranges and without empty lists."""
    access_by_keys = permissions or {}
    shown = {
        access: sorted(str(keys) for keys in access_by_keys if access_by_keys[keys] == access) for access in ACCESS
    }
    return {access: ranges for access, ranges in shown.items() if ranges}


def desired_permissions(observed: Permissions | None, desired: Permissions, *, append: bool) -> dict[KeyRange, str]:
    """Return the permissions that a role should end up with: ``desired``, merged with ``observed`` if ``append``."""
    kept = dict(observed or {}) if append else {}
    return {**kept, **{keys: _combine_access(kept.get(keys), access) for keys, access in desired.items()}}


def role_calls(role: str, observed: Grants | None, desired: Permissions | None) -> Calls:
    """Return the API calls that change a role from the ``observed`` grants to the ``desired`` permissions.

    ``None`` means that the role does not exist. Access is added before any access is taken away, so replacing a range
    by another range never interrupts access.
    """
    if desired is None:
        return () if observed is None else (Call("RoleDelete", {"role": role}),)
    present = combine_grants(observed or ())
    changed = [keys for keys, access in desired.items() if present.get(keys) != access]
    lowered = [keys for keys in changed if keys in present and desired[keys] != "readwrite"]
    raised = [keys for keys in changed if keys not in lowered]
    calls = [] if observed is not None else [Call("RoleAdd", {"name": role})]
    calls += [_grant_call(role, keys, desired[keys]) for keys in raised]
    first_keys = [keys.first for keys, _access in observed or ()] + [keys.first for keys in raised]
    for keys in lowered:
        # etcd compares a grant with only one of the entries that begin with the same key. The grant may therefore
        # become a further entry, next to the previous access. A revocation removes all entries of the range.
        if first_keys.count(keys.first) > 1:
            calls.append(_revoke_call(role, keys))
        calls.append(_grant_call(role, keys, desired[keys]))
    calls += [_revoke_call(role, keys) for keys in present if keys not in desired]
    return tuple(calls)


def _grant_call(role: str, keys: KeyRange, access: str) -> Call:
    return Call("RoleGrantPermission", {"name": role, "perm": {"permType": access.upper(), **keys.request}})


def _revoke_call(role: str, keys: KeyRange) -> Call:
    return Call("RoleRevokePermission", {"role": role, **keys.request})


def user_calls(user: User, roles: t.Collection[str] | None, login: str) -> Calls:
    """Return the API calls that create or update a user and its roles.

    :param roles: the user's current roles, or ``None`` if the user does not exist.
    :param login: the outcome of a login with the desired password: ``accepted``, ``refused``, ``certificate`` (the
        user has no password), or an empty string if no login was tried.
    :raises InvalidInput: the user does not exist, and neither a password nor ``certificate`` is given.
    :raises Refused: the user must be recreated, and would lose roles that ``append`` should keep.
    """
    calls: list[Call] = []
    if roles is None and user.password is None and not user.certificate:
        raise InvalidInput(f"There is no user {user.name} yet.", remedy="Set password or no_password.")
    # etcd can neither set a password for a user that has no password, nor remove a password.
    if roles is not None and login and user.certificate != (login == "certificate"):
        lost = sorted(set(roles) - set(user.roles)) if user.append else []
        if lost:
            raise Refused(
                f"The user {user.name} must be recreated to change its login method, and would lose roles that are not "
                "listed.",
                remedy=f"List all its roles, without append: {', '.join([*user.roles, *lost])}.",
            )
        calls.append(Call("UserDelete", {"name": user.name}))
        roles = None
    if roles is None:
        kind = {"options": {"no_password": True}} if user.certificate else {"password": user.password}
        calls.append(Call("UserAdd", {"name": user.name, **kind}))
    elif login == "refused" and user.password is not None:
        calls.append(Call("UserChangePassword", {"name": user.name, "password": user.password}))
    has = roles or ()
    calls += [Call("UserGrantRole", {"user": user.name, "role": role}) for role in user.roles if role not in has]
    if not user.append:
        calls += [Call("UserRevokeRole", {"name": user.name, "role": role}) for role in has if role not in user.roles]
    return tuple(calls)


def sets_login(calls: t.Iterable[Call]) -> bool:
    """Return whether the calls create or recreate a user, or change a password."""
    return any(call.name in ("UserAdd", "UserChangePassword") for call in calls)


def _combine_access(first: str | None, second: str) -> str:
    """Combine two kinds of access: different kinds give ``readwrite``."""
    return second if first in (None, second) else "readwrite"
