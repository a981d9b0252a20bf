# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine which requests for users, roles, authentication and members etcd has applied.

The WAL also contains the requests that etcd rejected, and does not mark them. But etcd's rules are simple, and the
database has the result of all changes. So the requests are simulated on the state before them. If the simulation ends
in the state that the database has after them, it has applied the same requests as etcd.
"""

from __future__ import annotations

import copy
import dataclasses
import json
import typing as t

from ..._data_directory.bolt import Database
from ..._data_directory.wal_record import Fields, as_integer, bytes_field, decode_fields, iter_fields
from .requests import Request

_ROOT = b"root"  # both a user and a role
_ENABLE = 1000
_ADD_MEMBER, _REMOVE_MEMBER, _UPDATE_MEMBER, _ADD_LEARNER = range(4)


@dataclasses.dataclass
class Access:
    """A model of etcd's authentication store. ``users`` maps users to roles, and ``roles`` maps roles to key ranges.

    ``revision`` counts all changes except for enabling authentication. ``any_range`` allows permissions for empty
    ranges, which etcd 3.4 accepts. Each method that takes the fields of a request applies the request by etcd's rules,
    and returns whether it succeeded.
    """

    enabled: bool = False
    revision: int = 1
    users: dict[bytes, frozenset[bytes]] = dataclasses.field(default_factory=dict)
    roles: dict[bytes, frozenset[tuple[bytes, bytes]]] = dataclasses.field(default_factory=dict)
    any_range: bool = dataclasses.field(default=False, compare=False)

    @classmethod
    def of(cls, database: Database) -> Access:
        """Read the users, roles and authentication status from a database."""
        about = {entry.key: entry.value for entry in database.entries(b"auth")}
        users = {entry.key: frozenset(_repeated(entry.value, 3)) for entry in database.entries(b"authUsers")}
        roles = {
            entry.key: frozenset(map(_permission_range, _repeated(entry.value, 2)))
            for entry in database.entries(b"authRoles")
        }
        revision = int.from_bytes(about.get(b"authRevision", b""), "big")
        return cls(about.get(b"authEnabled") == b"\x01", revision or 1, users, roles)

    def apply(self, request: Request) -> bool:
        """Apply a request as etcd does, and return whether it changed anything."""
        change = _CHANGES.get(request.field)
        if change is None or (self.enabled and _ROOT not in self.users.get(request.user.encode(), ())):
            return False
        has_changed = change(self, decode_fields(request.body))
        self.revision += has_changed and request.field != _ENABLE
        return has_changed

    def enable(self, _asked: Fields) -> bool:
        """Enable authentication if the user root has the role root. Return whether that changed anything."""
        if self.enabled or _ROOT not in self.users.get(_ROOT, ()):
            return False
        self.enabled = True
        return True

    def disable(self, _asked: Fields) -> bool:
        """Disable authentication, and return whether it was enabled."""
        was_enabled, self.enabled = self.enabled, False
        return was_enabled

    def delete_user(self, asked: Fields) -> bool:
        """Delete a user, except for root while authentication is enabled. Return whether a user was deleted."""
        name = bytes_field(asked, 1)
        return not (self.enabled and name == _ROOT) and self.users.pop(name, None) is not None

    def change_password(self, asked: Fields) -> bool:
        """Return whether a password change succeeds, which it does if the user exists. Passwords are not modelled."""
        return bytes_field(asked, 1) in self.users

    def grant_role(self, asked: Fields) -> bool:
        """Grant a role to an existing user, and return whether the user gained the role."""
        name, role = bytes_field(asked, 1), bytes_field(asked, 2)
        if name not in self.users or role in self.users[name] or (role != _ROOT and role not in self.roles):
            return False
        self.users[name] |= {role}
        return True

    def revoke_role(self, asked: Fields) -> bool:
        """Revoke a user's role, except root's role root while authentication is enabled. Return whether it did."""
        name, role = bytes_field(asked, 1), bytes_field(asked, 2)
        return not (self.enabled and name == role == _ROOT) and _revoke(self.users, name, role)

    def delete_role(self, asked: Fields) -> bool:
        """Delete a role from the store and from all users, and return whether it was deleted."""
        name = bytes_field(asked, 1)
        if (self.enabled and name == _ROOT) or self.roles.pop(name, None) is None:
            return False
        self.users = {user: roles - {name} for user, roles in self.users.items()}
        return True

    def grant_permission(self, asked: Fields) -> bool:
        """Add a key range to a role, and return true, even if the role already had the range."""
        role, keys = bytes_field(asked, 1), _permission_range(bytes_field(asked, 2))
        first, end = keys
        is_valid = bool(first) and (end in (b"", b"\0") or end > first)
        if role not in self.roles or not (is_valid or self.any_range):
            return False
        self.roles[role] |= {keys}
        return True


def _add(entries: dict[bytes, frozenset[t.Any]], name: bytes) -> bool:
    """Add ``name`` to the users or roles in ``entries``. Return false if the name is empty or exists."""
    if not name or name in entries:
        return False
    entries[name] = frozenset()
    return True


def _revoke(entries: dict[bytes, frozenset[t.Any]], name: bytes, granted: t.Any) -> bool:
    """Remove a role from a user, or a permission from a role. Return whether it had been granted."""
    if granted not in entries.get(name, ()):
        return False
    entries[name] -= {granted}
    return True


_CHANGES: dict[int, t.Callable[[Access, Fields], bool]] = {
    _ENABLE: Access.enable,
    1011: Access.disable,
    1100: lambda access, asked: _add(access.users, bytes_field(asked, 1)),
    1101: Access.delete_user,
    1103: Access.change_password,
    1104: Access.grant_role,
    1105: Access.revoke_role,
    1200: lambda access, asked: _add(access.roles, bytes_field(asked, 1)),
    1201: Access.delete_role,
    1203: Access.grant_permission,
    1204: lambda access, asked: _revoke(
        access.roles, bytes_field(asked, 1), (bytes_field(asked, 2), bytes_field(asked, 3))
    ),
}


def _repeated(data: bytes, field: int) -> t.Iterator[bytes]:
    """Yield the values of a repeated string or message field in a protobuf message."""
    return (value for of, value in iter_fields(data) if of == field and isinstance(value, bytes))


def _permission_range(permission: bytes) -> tuple[bytes, bytes]:
    """Return the key and the range end of an encoded ``Permission`` message."""
    keys = decode_fields(permission)
    return bytes_field(keys, 2), bytes_field(keys, 3)


@dataclasses.dataclass
class Membership:
    """A model of etcd's member list: the peer URLs by member ID, and the IDs of learners and of removed members."""

    urls: dict[int, frozenset[str]] = dataclasses.field(default_factory=dict)
    learners: set[int] = dataclasses.field(default_factory=set)
    removed: set[int] = dataclasses.field(default_factory=set)

    @classmethod
    def of(cls, database: Database) -> Membership:
        """Read the members and the removed members from a database."""
        members = {int(entry.key, 16): json.loads(entry.value) for entry in database.entries(b"members")}
        return cls(
            {identifier: frozenset(about.get("peerURLs") or ()) for identifier, about in members.items()},
            {identifier for identifier, about in members.items() if about.get("isLearner")},
            {int(entry.key, 16) for entry in database.entries(b"members_removed")},
        )

    def apply(self, request: Request) -> bool | None:
        """Apply a membership change as etcd does, and return whether it succeeded.

        A learner that is added while there is another learner is recorded, but the result is ``None``, because etcd's
        setting ``max-learners`` decides in that case.
        """
        change = decode_fields(request.body)
        kind, identifier = as_integer(change.get(2)), as_integer(change.get(3))
        about = json.loads(bytes_field(change, 4) or b"{}")
        urls = frozenset(about.get("peerURLs") or ())
        if identifier in self.removed:
            return False
        if about.get("isPromote"):
            is_learner = identifier in self.learners
            self.learners.discard(identifier)
            return is_learner
        is_new = kind in (_ADD_MEMBER, _ADD_LEARNER)
        is_taken = any(urls & known for other, known in self.urls.items() if other != identifier)
        if is_taken or is_new == (identifier in self.urls):
            return False
        if kind == _REMOVE_MEMBER:
            self.removed.add(identifier)
            del self.urls[identifier]
            self.learners.discard(identifier)
            return True
        self.urls[identifier] = urls
        if kind == _ADD_LEARNER:
            self.learners.add(identifier)
            return True if len(self.learners) == 1 else None  # etcd has a limit, which is 1 by default
        return True


class State(t.NamedTuple):
    """The part of etcd's state that the simulated requests change."""

    access: Access
    membership: Membership

    @classmethod
    def of(cls, database: Database) -> State:
        """Read the authentication store and the member list from a database."""
        return cls(Access.of(database), Membership.of(database))

    def apply(self, request: Request) -> bool | None:
        """Simulate an authentication or membership request. Return whether it changed anything, ``None`` if unknown."""
        return self.access.apply(request) if request.field else self.membership.apply(request)


def is_simulated(request: Request) -> bool:
    """Return whether ``find_applied`` covers this request, because it changes authentication or membership."""
    return request.field in _CHANGES or not request.field


def find_applied(requests: t.Iterable[Request], before: State, after: State) -> dict[int, bool]:
    """Map the raft index of each applied authentication or membership request to whether that result is certain.

    A second simulation also allows the invalid key ranges that etcd 3.4 accepts. If the simulated membership or
    authentication differs from ``after``, all requests for that part are included as uncertain (``False``).
    """
    own = [request for request in requests if is_simulated(request)]
    states = [copy.deepcopy(before), copy.deepcopy(before)]
    states[1].access.any_range = True
    found = {state.access.any_range: [state.apply(request) for request in own] for state in states}
    state = next((state for state in states if state == after), states[0])
    is_known = {True: state.membership == after.membership, False: state.access == after.access}
    return {
        request.entry: is_known[not request.field] and done is not None
        for request, done in zip(own, found[state.access.any_range])
        if done is not False or not is_known[not request.field]
    }
