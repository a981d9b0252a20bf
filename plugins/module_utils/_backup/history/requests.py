# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decode the requests in WAL entries, and determine which key changes they can have made. This module does no I/O.

An entry is either a client's request, as the receiving member proposed it to the other members, or a membership change.
Only the database shows whether a request had an effect, and which branch of a transaction ran.
"""

from __future__ import annotations

import json
import re
import sys
import typing as t

from ..._client.key_range import KeyRange
from ..._core.text import key_text
from ..._data_directory.revisions import KeyRevision
from ..._data_directory.wal_record import Fields, as_integer, bytes_field, decode_fields, iter_fields

KEYS, USERS, MEMBERS, ALARMS, COMPACTIONS = KINDS = ("keys", "users", "members", "alarms", "compactions")

# Fields of etcd's InternalRaftRequest.
_PUT, _DELETE, _TXN, _COMPACTION, REVOKE, _ALARM, _HEADER = 4, 5, 6, 7, 9, 10, 100
_GRANT_PERMISSION, _REVOKE_PERMISSION = 1203, 1204
# The kind and the description of requests whose first two fields hold up to two names.
_DESCRIPTIONS = {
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
KEY_FIELDS = {_PUT, _DELETE, _TXN, REVOKE}
_BRANCHES = (2, 3)  # the fields of a transaction for success and failure
PUBLISHED = 1301  # the request with which a member publishes its name
_V2_PUBLISH_PATH = re.compile(rb"/0/members/([0-9a-f]+)/attributes\Z")  # the same as a v2 request, up to etcd 3.5
_OP_PUT, _OP_DELETE, _OP_TXN = 2, 3, 4  # the fields of an operation in a branch
_IGNORE_VALUE, _IGNORE_LEASE = 5, 6  # fields of a put


class Request(t.NamedTuple):
    """A request in the WAL.

    ``entry`` is its raft index. ``field`` is its field number in etcd's ``InternalRaftRequest``, or 0 for a membership
    change. ``body`` is the encoded message in that field.
    """

    entry: int
    id: int
    user: str
    field: int
    body: bytes

    @property
    def member(self) -> str:
        """The last four hexadecimal digits of the ID of the member that received the request, or ``""``."""
        return format(self.id >> 48, "04x") if self.id else ""

    @property
    def ends_lease(self) -> bool:
        """Whether this may be the expiry of a lease, which etcd writes as a revocation by root or without a user."""
        return self.field == REVOKE and self.user in ("", "root")

    @property
    def by(self) -> str:
        """The user who sent the request, or an empty string if unknown or if the request may be a lease expiry."""
        return "" if self.ends_lease else self.user


class Write(t.NamedTuple):
    """The key changes of one revision. ``changes`` has only the first changes of a large write, in order.

    ``own`` has the first of the ``total`` changes that match the user's prefixes. ``prefix`` is the longest common
    prefix of the matching keys.
    """

    revision: int
    changes: t.Sequence[KeyRevision]
    own: t.Sequence[KeyRevision] = ()
    total: int = 0
    prefix: bytes = b""


def decode_request(entry: Fields) -> Request | None:
    """Decode the request in a WAL entry: its raft index, ID, user, type (``field``) and body.

    A raft configuration change gives a request with the ``field`` 0 and no user. Any other entry without a request
    header, such as an empty entry or a v2 request, gives ``None``.
    """
    index, data = as_integer(entry.get(3)), bytes_field(entry, 4)
    if as_integer(entry.get(1)):
        return Request(index, as_integer(decode_fields(data).get(1)), "", 0, data)
    request = decode_fields(data)
    header = bytes_field(request, _HEADER)
    if not header:
        return None
    about = decode_fields(header)
    field = next((field for field in request if field not in (1, _HEADER)), 0)
    user = sys.intern(bytes_field(about, 2).decode())  # a long WAL has many requests, but few users
    return Request(index, as_integer(about.get(1)), user, field, bytes_field(request, field))


def decode_member_name(entry: Fields) -> tuple[str, str]:
    """Return the hexadecimal ID and the name of the member that an entry publishes or changes.

    A value that the entry does not have is an empty string.
    """
    data = decode_fields(bytes_field(entry, 4))
    published, former = decode_fields(bytes_field(data, PUBLISHED)), _V2_PUBLISH_PATH.match(bytes_field(data, 3))
    if published:
        return format(as_integer(published.get(1)), "x"), bytes_field(
            decode_fields(bytes_field(published, 2)), 1
        ).decode()
    if as_integer(entry.get(1)) or former:
        member = former[1].decode() if former else format(as_integer(data.get(3)), "x")
        return member, str(json.loads(bytes_field(data, 4) or b"{}").get("name", ""))
    return "", ""


def compaction_revision(request: Request) -> int:
    """Return the revision up to which a request compacts the history, or 0 if it is not a compaction."""
    return as_integer(decode_fields(request.body).get(1)) if request.field == _COMPACTION else 0


# --- Changes of keys ---


class Outcome(t.NamedTuple):
    """Whether a request can have ``made`` the next write, and whether it can have changed nothing (``silent``)."""

    made: bool
    silent: bool


class _Put(t.NamedTuple):
    """A put. ``value`` or ``lease`` is ``None`` if the key keeps its current value or lease."""

    key: bytes
    value: bytes | None
    lease: int | None


class _Transaction(t.NamedTuple):
    """The operations of a transaction's two branches, without those that only read."""

    branches: tuple[tuple[Operation, ...], ...]


class _Revocation(t.NamedTuple):
    """The revocation or the expiry of a lease."""

    lease: int


Operation = t.Union[_Put, KeyRange, _Transaction, _Revocation]  # a key range stands for its deletion


class KeyRequest(t.NamedTuple):
    """What a request does with keys, or ``None`` in ``operation`` for a request that writes no keys.

    ``is_always_accepted`` is true if etcd can only reject the request for a reason that the database shows too.
    """

    operation: Operation | None
    is_always_accepted: bool


def decode_key_request(request: Request) -> KeyRequest:
    """Decode the body of a request, so that it can be compared with several writes."""
    decode = _REQUEST_DECODERS.get(request.field)
    operation = decode(request.body) if decode else None
    needs_key = isinstance(operation, _Put) and (operation.value is None or operation.lease is None)
    return KeyRequest(operation, request.user in ("", "root") and not needs_key)


def _decode_put(body: bytes) -> _Put:
    """Decode a ``PutRequest``."""
    put = decode_fields(body)
    value = None if put.get(_IGNORE_VALUE) else bytes_field(put, 2)
    return _Put(bytes_field(put, 1), value, None if put.get(_IGNORE_LEASE) else as_integer(put.get(3)))


def _decode_delete(body: bytes) -> KeyRange:
    """Decode the key range of a ``DeleteRangeRequest``."""
    asked = decode_fields(body)
    return KeyRange(bytes_field(asked, 1), bytes_field(asked, 2))


def _decode_transaction(body: bytes) -> _Transaction:
    """Decode the branches of a ``TxnRequest``, but not its conditions."""
    branches: dict[int, list[Operation]] = {branch: [] for branch in _BRANCHES}
    for field, value in iter_fields(body):
        if field in branches and isinstance(value, bytes):
            kind, inner = next(iter_fields(value), (0, b""))
            if kind in _OPERATION_DECODERS and isinstance(inner, bytes):
                branches[field].append(_OPERATION_DECODERS[kind](inner))
    return _Transaction(tuple(map(tuple, branches.values())))


def _decode_revocation(body: bytes) -> _Revocation:
    """Decode a ``LeaseRevokeRequest``."""
    return _Revocation(as_integer(decode_fields(body).get(1)))


_Decoders = t.Mapping[int, t.Callable[[bytes], Operation]]
_REQUEST_DECODERS: _Decoders = {
    _PUT: _decode_put,
    _DELETE: _decode_delete,
    _TXN: _decode_transaction,
    REVOKE: _decode_revocation,
}
_OPERATION_DECODERS: _Decoders = {_OP_PUT: _decode_put, _OP_DELETE: _decode_delete, _OP_TXN: _decode_transaction}


def determine_outcome(
    request: KeyRequest,
    write: Write,
    leases: t.Mapping[bytes, int],
    read: t.Callable[[int, int], bytes],
    *,
    accepted: bool = True,
) -> Outcome:
    """Determine whether a request can have made ``write``, the next write in the database, or can have changed nothing.

    :param leases: the lease ID by key before the write.
    :param read: a function that reads bytes from the database file by offset and size.
    :param accepted: whether it is certain that etcd did not reject the request.
    """
    operation = request.operation
    if isinstance(operation, _Revocation):
        made = all(change.deleted and leases.get(change.key) == operation.lease for change in write.changes)
        return Outcome(made, not made)
    ends = _find_ends(operation, write.changes, 0, read)
    return Outcome(len(write.changes) in ends, 0 in ends or not (accepted or request.is_always_accepted))


def _find_ends(
    operation: Operation | None, changes: t.Sequence[KeyRevision], begin: int, read: t.Callable[[int, int], bytes]
) -> set[int]:
    """Return the possible numbers of a write's changes that are explained after an operation.

    :param begin: the number of changes that earlier operations explain.
    """
    if isinstance(operation, _Put):
        return {begin + 1} if begin < len(changes) and _matches_put(operation, changes[begin], read) else set()
    if isinstance(operation, KeyRange):
        end = begin
        while end < len(changes) and changes[end].deleted and operation.covers(changes[end].key):
            end += 1
        return {end}
    if not isinstance(operation, _Transaction):
        return {begin}
    ends = set()
    for branch in operation.branches:
        reached = {begin}
        for inner in branch:
            reached = {end for position in reached for end in _find_ends(inner, changes, position, read)}
        ends |= reached
    return ends


def _matches_put(put: _Put, change: KeyRevision, read: t.Callable[[int, int], bytes]) -> bool:
    """Return whether a put can have made a change."""
    if change.key != put.key or change.deleted or put.lease not in (None, change.lease):
        return False
    return put.value is None or (change.size == len(put.value) and read(change.position, change.size) == put.value)


# --- Changes that concern no keys ---


def describe_request(request: Request, names: t.Mapping[str, str]) -> tuple[str, str]:
    """Return the kind and a description of a request that changes no keys, or two empty strings if it is not reported.

    ``names`` are the member names by hexadecimal ID. The kind is one of ``KINDS``.
    """
    asked = decode_fields(request.body)
    if request.field == 0:
        return MEMBERS, _describe_member_change(asked, names)
    if request.field in _DESCRIPTIONS:
        kind, text = _DESCRIPTIONS[request.field]
        return kind, text.format(*(key_text(bytes_field(asked, field)) for field in (1, 2)))
    if request.field == _GRANT_PERMISSION:
        permission = decode_fields(bytes_field(asked, 2))
        keys, may = (
            KeyRange(bytes_field(permission, 2), bytes_field(permission, 3)),
            _PERMISSIONS[as_integer(permission.get(1))],
        )
        return USERS, f"role {key_text(bytes_field(asked, 1))} may {may} {key_text(str(keys).encode())}"
    if request.field == _REVOKE_PERMISSION:
        keys = KeyRange(bytes_field(asked, 2), bytes_field(asked, 3))
        return USERS, f"role {key_text(bytes_field(asked, 1))} lost its permission for {key_text(str(keys).encode())}"
    if request.field == _ALARM and asked.get(1):
        member = format(as_integer(asked.get(2)), "x")
        done = "raised" if as_integer(asked.get(1)) == 1 else "disarmed"
        return (
            ALARMS,
            f"alarm {_ALARMS.get(as_integer(asked.get(3)), 'of a member')} {done}, {names.get(member, member)}",
        )
    if request.field == _COMPACTION:
        return COMPACTIONS, f"history before revision {compaction_revision(request):,} discarded"
    return "", ""


def _describe_member_change(change: Fields, names: t.Mapping[str, str]) -> str:
    """Describe a membership change for users, such as ``member etcd3 added as a learner``."""
    member = format(as_integer(change.get(3)), "x")
    about = json.loads(bytes_field(change, 4) or b"{}")
    name = about.get("name") or names.get(member) or ", ".join(about.get("peerURLs") or ()) or member
    done = "is a voter now" if about.get("isPromote") else _MEMBER_CHANGES.get(as_integer(change.get(2)), "changed")
    return f"member {name} {done}"
