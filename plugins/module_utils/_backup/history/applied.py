# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which changes of users, roles, authentication and members etcd has applied. Pure.

The log also has those that it has refused, and etcd does not tell which these are. But its rules are simple, and the
database has the result of all changes. So the requests are applied to the state before them. If the database has the
same state after them, these are the ones that etcd has applied.
"""

from __future__ import annotations

import copy
import dataclasses
import json
import typing as t

from ..._data_directory.bolt import Database
from ..._data_directory.wal_record import Fields, fields, message, number, parts
from .requests import Request

_ROOT = b"root"  # both a user and a role
_ENABLE = 1000
_ADD_MEMBER, _REMOVE_MEMBER, _UPDATE_MEMBER, _ADD_LEARNER = range(4)


@dataclasses.dataclass
class Access:
    """Who may do what. ``users`` have roles, and ``roles`` have permissions for ranges of keys.

    ``revision`` counts the changes, except for that which turns authentication on. ``any_range``: permissions may be
    for ranges without keys, as etcd 3.4 accepts them.
    """

    enabled: bool = False
    revision: int = 1
    users: dict[bytes, frozenset[bytes]] = dataclasses.field(default_factory=dict)
    roles: dict[bytes, frozenset[tuple[bytes, bytes]]] = dataclasses.field(default_factory=dict)
    any_range: bool = dataclasses.field(default=False, compare=False)

    @classmethod
    def of(cls, database: Database) -> Access:
        """What a database has."""
        about = {entry.key: entry.value for entry in database.entries(b"auth")}
        users = {entry.key: frozenset(_repeated(entry.value, 3)) for entry in database.entries(b"authUsers")}
        roles = {
            entry.key: frozenset(map(_range_of, _repeated(entry.value, 2))) for entry in database.entries(b"authRoles")
        }
        revision = int.from_bytes(about.get(b"authRevision", b""), "big")
        return cls(about.get(b"authEnabled") == b"\x01", revision or 1, users, roles)

    def apply(self, request: Request) -> bool:
        """Make a change as etcd does. Returns whether it has changed anything."""
        change = _CHANGES.get(request.field)
        if change is None or (self.enabled and _ROOT not in self.users.get(request.user.encode(), ())):
            return False
        has_changed = change(self, fields(request.body))
        self.revision += has_changed and request.field != _ENABLE
        return has_changed

    def enable(self, _asked: Fields) -> bool:
        if self.enabled or _ROOT not in self.users.get(_ROOT, ()):
            return False
        self.enabled = True
        return True

    def disable(self, _asked: Fields) -> bool:
        was_enabled, self.enabled = self.enabled, False
        return was_enabled

    def delete_user(self, asked: Fields) -> bool:
        name = message(asked, 1)
        return not (self.enabled and name == _ROOT) and self.users.pop(name, None) is not None

    def change_password(self, asked: Fields) -> bool:
        return message(asked, 1) in self.users

    def grant_role(self, asked: Fields) -> bool:
        name, role = message(asked, 1), message(asked, 2)
        if name not in self.users or role in self.users[name] or (role != _ROOT and role not in self.roles):
            return False
        self.users[name] |= {role}
        return True

    def revoke_role(self, asked: Fields) -> bool:
        name, role = message(asked, 1), message(asked, 2)
        return not (self.enabled and name == role == _ROOT) and _revoke(self.users, name, role)

    def delete_role(self, asked: Fields) -> bool:
        name = message(asked, 1)
        if (self.enabled and name == _ROOT) or self.roles.pop(name, None) is None:
            return False
        self.users = {user: roles - {name} for user, roles in self.users.items()}
        return True

    def grant_permission(self, asked: Fields) -> bool:
        role, keys = message(asked, 1), _range_of(message(asked, 2))
        first, end = keys
        is_valid = bool(first) and (end in (b"", b"\0") or end > first)
        if role not in self.roles or not (is_valid or self.any_range):
            return False
        self.roles[role] |= {keys}
        return True


def _add(entries: dict[bytes, frozenset[t.Any]], name: bytes) -> bool:
    """A user without roles, or a role without permissions."""
    if not name or name in entries:
        return False
    entries[name] = frozenset()
    return True


def _revoke(entries: dict[bytes, frozenset[t.Any]], name: bytes, granted: t.Any) -> bool:
    """A role of a user, or a permission of a role."""
    if granted not in entries.get(name, ()):
        return False
    entries[name] -= {granted}
    return True


_CHANGES: dict[int, t.Callable[[Access, Fields], bool]] = {
    _ENABLE: Access.enable,
    1011: Access.disable,
    1100: lambda access, asked: _add(access.users, message(asked, 1)),
    1101: Access.delete_user,
    1103: Access.change_password,
    1104: Access.grant_role,
    1105: Access.revoke_role,
    1200: lambda access, asked: _add(access.roles, message(asked, 1)),
    1201: Access.delete_role,
    1203: Access.grant_permission,
    1204: lambda access, asked: _revoke(access.roles, message(asked, 1), (message(asked, 2), message(asked, 3))),
}


def _repeated(data: bytes, field: int) -> t.Iterator[bytes]:
    return (value for of, value in parts(data) if of == field and isinstance(value, bytes))


def _range_of(permission: bytes) -> tuple[bytes, bytes]:
    keys = fields(permission)
    return message(keys, 2), message(keys, 3)


@dataclasses.dataclass
class Membership:
    """The peer URLs of members by ID, which of these are learners, and who was removed."""

    urls: dict[int, frozenset[str]] = dataclasses.field(default_factory=dict)
    learners: set[int] = dataclasses.field(default_factory=set)
    removed: set[int] = dataclasses.field(default_factory=set)

    @classmethod
    def of(cls, database: Database) -> Membership:
        """What a database has."""
        members = {int(entry.key, 16): json.loads(entry.value) for entry in database.entries(b"members")}
        return cls(
            {identifier: frozenset(about.get("peerURLs") or ()) for identifier, about in members.items()},
            {identifier for identifier, about in members.items() if about.get("isLearner")},
            {int(entry.key, 16) for entry in database.entries(b"members_removed")},
        )

    def apply(self, request: Request) -> bool | None:
        """Make a change as etcd does. Returns whether it has, and ``None`` if that depends on a setting."""
        change = fields(request.body)
        kind, identifier = number(change.get(2)), number(change.get(3))
        about = json.loads(message(change, 4) or b"{}")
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
    """What these requests change."""

    access: Access
    membership: Membership

    @classmethod
    def of(cls, database: Database) -> State:
        """What a database has."""
        return cls(Access.of(database), Membership.of(database))

    def apply(self, request: Request) -> bool | None:
        """Make a change as etcd does. Returns whether it has changed anything, and ``None`` if that is not known."""
        return self.access.apply(request) if request.field else self.membership.apply(request)


def is_decided(request: Request) -> bool:
    """Whether ``done_by`` tells if etcd has applied it."""
    return request.field in _CHANGES or not request.field


def done_by(requests: t.Iterable[Request], before: State, after: State) -> dict[int, bool]:
    """The requests that etcd has applied, by their place in the log, and whether that is certain.

    If no rules lead from the state ``before`` to that ``after``, nothing is certain.
    """
    own = [request for request in requests if is_decided(request)]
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
