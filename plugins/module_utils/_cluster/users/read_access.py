# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether a change of users or roles takes read access away. This module does no I/O.

etcd only checks the login and the permissions when a watch begins, so such a change does not affect the watches that
are open. A new password or login method takes all access from the clients that have the previous credentials.
"""

from __future__ import annotations

import typing as t

from ..._client.key_range import KeyRange
from .changes import Grants, sets_login
from .comparison import AccountsDifference, UserDifference, decode_permissions

OPEN_WATCHES_WARNING = (
    "Read access is reduced, but watches that are open now still receive new values. To end these watches, restart the "
    "members one at a time (docs/guides/authentication.md)."
)
ALL_KEYS: Grants = ((KeyRange.of_prefix(b""), "readwrite"),)

_LOWEST_KEY = _NO_UPPER_LIMIT = b"\0"


def reduces_read_access(difference: AccountsDifference) -> bool:
    """Return whether a client could lose the permission to read a key once the known differences are applied.

    :raises ValueError: an observed permission is not valid.
    """
    if difference.enables or list_replaced_logins(difference):
        return True
    return difference.enabled and any(map(_user_loses_read_access, difference.users))


def list_replaced_logins(difference: AccountsDifference) -> list[str]:
    """Return the users with read access for which a test login has proven that the password or login method changes."""
    if not (difference.was_enabled and difference.enabled):
        return []
    names = [user.listed.name for user in difference.users if sets_login(user.calls) and _can_read(user)]
    if difference.sets_new_password and difference.own_user.login:
        names.append(difference.own_user.name)
    return names


def may_replace_login(difference: AccountsDifference) -> bool:
    """Return whether the password or login method of a user with read access was not tested, and may change."""
    is_own_password_untested = difference.sets_new_password and not difference.own_user.login
    has_untested_reader = any(user.has_untested_login and _can_read(user) for user in difference.users)
    return difference.enabled and (is_own_password_untested or has_untested_reader)


def _can_read(user: UserDifference) -> bool:
    return user.observed.roles is not None and bool(_list_readable(_observed_grants(user)))


def _user_loses_read_access(user: UserDifference) -> bool:
    return loses_read_access(_observed_grants(user), (user.listed.permissions or {}).items())


def _observed_grants(user: UserDifference) -> Grants:
    # The permissions of other roles are not observed, so these roles may allow everything.
    has_other_roles = any(role != user.listed.name for role in user.observed.roles or ())
    return ALL_KEYS if has_other_roles else (decode_permissions(user.observed.permissions) or {}).items()


def loses_read_access(before: Grants, after: Grants) -> bool:
    """Return whether ``before`` allows reading a key that no grant in ``after`` allows reading."""
    remaining = sorted(_list_readable(after))
    return not all(_is_covered(keys, remaining) for keys in _list_readable(before))


def _list_readable(grants: Grants) -> list[KeyRange]:
    """Return the ranges that may be read, with an explicit end even for a single key."""
    return [
        KeyRange(keys.first or _LOWEST_KEY, keys.end or keys.first + _LOWEST_KEY)
        for keys, access in grants
        if access != "write"
    ]


def _is_covered(keys: KeyRange, sorted_ranges: t.Iterable[KeyRange]) -> bool:
    """Return whether the ranges together contain all of the keys."""
    first_uncovered = keys.first
    for other in sorted_ranges:
        if other.covers(first_uncovered):
            if other.end == _NO_UPPER_LIMIT or (keys.end != _NO_UPPER_LIMIT and keys.end <= other.end):
                return True
            first_uncovered = other.end
    return False
