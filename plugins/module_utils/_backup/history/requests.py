# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an entry of etcd's log asks for, and which changes of keys it can have made. Pure.

An entry is a request as the member that took it has sent it to the others, or a change of the members. Whether it had
an effect, and which branch of a transaction ran, is only in the database.
"""

from __future__ import annotations

import json
import re
import sys
import typing as t

from ..._client.key_range import KeyRange
from ..._core.text import key_text
from ..._data_directory.revisions import KeyRevision
from ..._data_directory.wal_record import Fields, fields, message, number, parts

KEYS, USERS, MEMBERS, ALARMS, COMPACTIONS = KINDS = ("keys", "users", "members", "alarms", "compactions")

# Fields of etcd's InternalRaftRequest.
_PUT, _DELETE, _TXN, _COMPACTION, REVOKE, _ALARM, _HEADER = 4, 5, 6, 7, 9, 10, 100
_GRANT_PERMISSION, _REVOKE_PERMISSION = 1203, 1204
# What requests with up to two names in their first fields have done.
_NAMED = {
    1000: (USERS, "authentication turned on"),
    1011: (USERS, "authentication turned off"),
    1100: (USERS, "user {} added"),
    1101: (USERS, "user {} deleted"),
    1103: (USERS, "password of the user {} changed"),
    1104: (USERS, "user {} got the role {}"),
    1105: (USERS, "user {} lost the role {}"),
    1200: (USERS, "role {} added"),
    1201: (USERS, "role {} deleted"),
    1300: (MEMBERS, "cluster version is {}"),
}
_PERMISSIONS = ("read", "write", "read and write")
_ALARMS = {1: "NOSPACE", 2: "CORRUPT"}
_MEMBER_CHANGES = {0: "added", 1: "removed", 2: "has other peer URLs", 3: "added as a learner"}
OF_KEYS = {_PUT, _DELETE, _TXN, REVOKE}
_BRANCHES = (2, 3)  # of a transaction
PUBLISHED = 1301  # a member has told the others its name
_PUBLISHED_BEFORE = re.compile(rb"/0/members/([0-9a-f]+)/attributes\Z")  # the same until etcd 3.5, a path of the API v2
_OP_PUT, _OP_DELETE, _OP_TXN = 2, 3, 4  # in a branch


class Request(t.NamedTuple):
    """``entry`` is its index in the log. ``body`` is the message in ``field``; that of a change of the members has the
    field 0.

    ``member`` are the last four digits of the ID of the member that took it.
    """

    entry: int
    id: int
    user: str
    field: int
    body: bytes

    @property
    def member(self) -> str:
        return format(self.id >> 48, "04x") if self.id else ""

    @property
    def ends_lease(self) -> bool:
        """Whether it can be that of a lease that ended by itself: etcd does that as the user root."""
        return self.field == REVOKE and self.user in ("", "root")

    @property
    def by(self) -> str:
        """The user who has sent it; empty if that is unknown."""
        return "" if self.ends_lease else self.user


class Write(t.NamedTuple):
    """The first changes of a revision in their order.

    ``own`` are the first of those that somebody wants to see, of which there are ``total``. All these keys begin with
    ``prefix``.
    """

    revision: int
    changes: t.Sequence[KeyRevision]
    own: t.Sequence[KeyRevision] = ()
    total: int = 0
    prefix: bytes = b""


def request_of(entry: Fields) -> Request | None:
    """The request in an entry; ``None`` if it has none, or one of the former API."""
    index, data = number(entry.get(3)), message(entry, 4)
    if number(entry.get(1)):
        return Request(index, number(fields(data).get(1)), "", 0, data)
    request = fields(data)
    header = message(request, _HEADER)
    if not header:
        return None
    about = fields(header)
    field = next((field for field in request if field not in (1, _HEADER)), 0)
    user = sys.intern(message(about, 2).decode())  # a long log has few, and many requests
    return Request(index, number(about.get(1)), user, field, message(request, field))


def named_in(entry: Fields) -> tuple[str, str]:
    """The ID and the name of a member that an entry is about; empty if it names none."""
    data = fields(message(entry, 4))
    published, former = fields(message(data, PUBLISHED)), _PUBLISHED_BEFORE.match(message(data, 3))
    if published:
        return format(number(published.get(1)), "x"), message(fields(message(published, 2)), 1).decode()
    if number(entry.get(1)) or former:
        member = former[1].decode() if former else format(number(data.get(3)), "x")
        return member, str(json.loads(message(data, 4) or b"{}").get("name", ""))
    return "", ""


def compacted_before(request: Request) -> int:
    """Up to which revision a request discards the history; 0 if it is another one."""
    return number(fields(request.body).get(1)) if request.field == _COMPACTION else 0


# --- Changes of keys -------------------------------------------------------------------------------------------------


class Outcome(t.NamedTuple):
    """Whether a request can have made a write, and whether it can have changed nothing before it."""

    made: bool
    silent: bool


def outcome(
    request: Request,
    write: Write,
    leases: t.Mapping[bytes, int],
    read: t.Callable[[int, int], bytes],
    *,
    accepted: bool = True,
) -> Outcome:
    """What a request can have done if ``write`` is the next one.

    :param leases: the leases of keys before the write.
    :param read: a part of the database, by position and size.
    :param accepted: it is certain that etcd has not refused it.
    """
    if request.field == REVOKE:
        lease = number(fields(request.body).get(1))
        made = all(change.deleted and leases.get(change.key) == lease for change in write.changes)
        return Outcome(made, not made)
    if request.field == _PUT:
        ends = _after_put(request.body, write, {0}, read)
    elif request.field == _DELETE:
        ends = _after_delete(request.body, write, {0})
    elif request.field == _TXN:
        ends = _after_transaction(request.body, write, {0}, read)
    else:
        ends = {0}
    return Outcome(len(write.changes) in ends, 0 in ends or not (accepted or _is_always_accepted(request)))


def _is_always_accepted(request: Request) -> bool:
    """Whether etcd can only refuse it for what the database would show, too, such as a lease that does not exist."""
    needs_key = request.field == _PUT and not {5, 6}.isdisjoint(fields(request.body))
    return request.user in ("", "root") and not needs_key


Ends = t.Set[int]  # how many changes of a write can have been made by then


def _after_put(body: bytes, write: Write, begins: Ends, read: t.Callable[[int, int], bytes]) -> Ends:
    put = fields(body)
    key, value, lease = message(put, 1), message(put, 2), number(put.get(3))
    return {
        begin + 1
        for begin in begins
        for change in write.changes[begin : begin + 1]
        if change.key == key and not change.deleted and (put.get(6) or change.lease == lease)
        if put.get(5) or (change.size == len(value) and read(change.position, change.size) == value)
    }


def _after_delete(body: bytes, write: Write, begins: Ends) -> Ends:
    """It has deleted all keys of its range that existed."""
    asked = fields(body)
    keys = KeyRange(message(asked, 1), message(asked, 2))
    ends = set()
    for begin in begins:
        end = begin
        while end < len(write.changes) and write.changes[end].deleted and keys.covers(write.changes[end].key):
            end += 1
        ends.add(end)
    return ends


def _after_transaction(body: bytes, write: Write, begins: Ends, read: t.Callable[[int, int], bytes]) -> Ends:
    """Either branch can have run, also in the transactions within it."""
    operations = list(parts(body))
    ends = set()
    for branch in _BRANCHES:
        reached = begins
        for operation in (value for field, value in operations if field == branch and isinstance(value, bytes)):
            ((kind, inner),) = list(parts(operation))[:1] or ((0, b""),)
            inner = inner if isinstance(inner, bytes) else b""
            if kind == _OP_PUT:
                reached = _after_put(inner, write, reached, read)
            elif kind == _OP_DELETE:
                reached = _after_delete(inner, write, reached)
            elif kind == _OP_TXN:
                reached = _after_transaction(inner, write, reached, read)
        ends |= reached
    return ends


# --- What is no key --------------------------------------------------------------------------------------------------


def described(request: Request, names: t.Mapping[str, str]) -> tuple[str, str]:
    """The kind of a request that changes no keys, and what it did; empty texts if that is of no interest.

    ``names`` are those of members by ID.
    """
    asked = fields(request.body)
    if request.field == 0:
        return MEMBERS, _member_change(asked, names)
    if request.field in _NAMED:
        kind, text = _NAMED[request.field]
        return kind, text.format(*(key_text(message(asked, field)) for field in (1, 2)))
    if request.field == _GRANT_PERMISSION:
        permission = fields(message(asked, 2))
        keys, may = KeyRange(message(permission, 2), message(permission, 3)), _PERMISSIONS[number(permission.get(1))]
        return USERS, f"role {key_text(message(asked, 1))} may {may} {key_text(str(keys).encode())}"
    if request.field == _REVOKE_PERMISSION:
        keys = KeyRange(message(asked, 2), message(asked, 3))
        return USERS, f"role {key_text(message(asked, 1))} lost its permission for {key_text(str(keys).encode())}"
    if request.field == _ALARM and asked.get(1):
        member = format(number(asked.get(2)), "x")
        done = "raised" if number(asked.get(1)) == 1 else "disarmed"
        return ALARMS, f"alarm {_ALARMS.get(number(asked.get(3)), 'of a member')} {done}, {names.get(member, member)}"
    if request.field == _COMPACTION:
        return COMPACTIONS, f"history before revision {compacted_before(request):,} discarded"
    return "", ""


def _member_change(change: Fields, names: t.Mapping[str, str]) -> str:
    member = format(number(change.get(3)), "x")
    about = json.loads(message(change, 4) or b"{}")
    name = about.get("name") or names.get(member) or ", ".join(about.get("peerURLs") or ()) or member
    done = "is a voter now" if about.get("isPromote") else _MEMBER_CHANGES.get(number(change.get(2)), "changed")
    return f"member {name} {done}"
