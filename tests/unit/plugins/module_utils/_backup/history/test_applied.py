# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which changes of users and members etcd has applied.

``tests/integration/backups/test_history.py`` uses real servers.
"""

from __future__ import annotations

import contextlib
import copy
import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.applied import (
    Access,
    Membership,
    State,
    find_applied,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import (
    Request,
    decode_member_name,
    decode_request,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    Fields,
    decode_fields,
    encode_message,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import bolt

ADD, REMOVE, UPDATE, ADD_LEARNER = range(4)


def entry(index: int, kind: int, member: int, url: str = "", **about: t.Any) -> Fields:
    text = json.dumps({"id": member, "peerURLs": [url], **about} if url else about).encode()
    return {1: 1, 3: index, 4: encode_message({1: index, 2: kind, 3: member, 4: text})}


def asked(*changes: tuple[t.Any, ...]) -> list[Request]:
    requests = [decode_request(entry(index, *change)) for index, change in enumerate(changes, 1)]
    return [request for request in requests if request is not None]


def members(**urls: str) -> Membership:
    return Membership({int(name[1:]): frozenset([url]) for name, url in urls.items()})


def test_membership_changes_that_etcd_has_rejected_are_not_reported() -> None:
    requests = asked(
        (ADD, 1, "a"),  # the member exists
        (ADD, 2, "a"),  # its URL is taken
        (REMOVE, 3),  # there is no such member
        (ADD, 2, "b"),
        (UPDATE, 2, "a"),
        (UPDATE, 2, "c"),
        (REMOVE, 2),
        (ADD, 2, "b"),  # an ID is never used again
    )
    after = State(Access(), Membership({1: frozenset("a")}, set(), {2}))
    assert find_applied(requests, State(Access(), members(m1="a")), after) == {4: True, 6: True, 7: True}


def test_the_addition_of_a_second_learner_is_uncertain() -> None:
    """The setting max-learners decides whether etcd accepts the learner."""
    requests = asked((ADD_LEARNER, 2, "b"), (ADD_LEARNER, 3, "c"))
    before, both = members(m1="a"), members(m1="a", m2="b", m3="c")
    both.learners.update((2, 3))
    assert find_applied(requests, State(Access(), copy.deepcopy(before)), State(Access(), both)) == {1: True, 2: False}
    one = Membership({1: frozenset("a"), 2: frozenset("b")}, {2})
    assert find_applied(requests, State(Access(), before), State(Access(), one)) == {1: False, 2: False}


def test_nothing_is_certain_if_etcd_had_other_rules() -> None:
    """A request that the simulation rejects may have been applied, too."""
    add: dict[int, int | bytes] = {
        3: 1,
        4: encode_message({1100: encode_message({1: b"eve"}), 100: encode_message({1: 1})}),
    }
    requests = [request for request in map(decode_request, (add, {**add, 3: 2})) if request is not None]
    added = State(Access(revision=2, users={b"eve": frozenset()}), Membership())
    assert find_applied(requests, State(Access(), Membership()), added) == {1: True}
    assert find_applied(requests, State(Access(), Membership()), State(Access(), Membership())) == {1: False, 2: False}


@pytest.mark.parametrize(
    "named",
    [
        entry(1, ADD, 0xD3D9, "a", name="etcd2"),
        {4: encode_message({1301: encode_message({1: 0xD3D9, 2: encode_message({1: b"etcd2"})}), 100: b"\x08\x01"})},
        {4: encode_message({1: 7, 2: b"PUT", 3: b"/0/members/d3d9/attributes", 4: b'{"name":"etcd2"}'})},
    ],
)
def test_member_names_are_decoded_from_the_wal(named: Fields) -> None:
    assert decode_member_name(decode_fields(encode_message(named))) == ("d3d9", "etcd2")
    assert decode_member_name(
        {4: encode_message({4: encode_message({1: b"/0/members/d3d9/attributes"}), 100: b"\x08\x01"})}
    ) == (
        "",
        "",
    )


def test_a_learner_is_promoted_once_and_can_be_removed() -> None:
    membership = Membership({1: frozenset("a"), 2: frozenset("b"), 3: frozenset("c")}, {2, 3})
    promote = decode_request(entry(1, ADD, 2, isPromote=True))
    assert promote is not None
    assert [membership.apply(request) for request in (promote, promote, *asked((REMOVE, 3)))] == [True, False, True]
    assert membership == Membership({1: frozenset("a"), 2: frozenset("b")}, set(), {3})


def test_a_member_may_be_updated_with_its_own_url() -> None:
    (update,) = asked((UPDATE, 1, "a"))
    assert members(m1="a").apply(update)


def test_a_membership_change_without_details_is_applied() -> None:
    assert members(m1="a").apply(Request(1, 1, "", 0, encode_message({2: REMOVE, 3: 1})))


def test_the_state_is_read_from_a_database(tmp_path: Path) -> None:
    permission = encode_message({1: 2, 2: b"/a", 3: b"/b"})
    buckets = {
        b"auth": {b"authEnabled": b"\x01", b"authRevision": (9).to_bytes(8, "big")},
        b"authRoles": {b"reader": encode_message({1: b"reader", 2: permission})},
        b"authUsers": {b"ann": encode_message({1: b"ann", 2: b"password hash", 3: b"reader"})},
        b"members": {b"1f": b'{"peerURLs": ["a"]}', b"2f": b'{"isLearner": true}'},
        b"members_removed": {b"3f": b"removed"},
    }
    (tmp_path / "db").write_bytes(bolt(buckets))
    with contextlib.closing(Database(str(tmp_path / "db"))) as stored:
        access, membership = State.of(stored)
    assert (access.enabled, access.revision) == (True, 9)
    assert access.users == {b"ann": frozenset([b"reader"])}
    assert access.roles == {b"reader": frozenset([(b"/a", b"/b")])}
    assert membership == Membership({0x1F: frozenset("a"), 0x2F: frozenset()}, {0x2F}, {0x3F})


AUTH_FIELDS = {
    "auth enable": 1000,
    "auth disable": 1011,
    "user add": 1100,
    "user delete": 1101,
    "user passwd": 1103,
    "user grant-role": 1104,
    "user revoke-role": 1105,
    "role add": 1200,
    "role delete": 1201,
    "role grant-permission": 1203,
    "role revoke-permission": 1204,
}
PREPARATION = (
    *("user add root", "role add root", "user grant-role root root", "user add admin", "user grant-role admin root"),
    *("user add ann", "role add reader", "user grant-role ann reader", "role grant-permission reader /a /b"),
)


def auth_request(command: str, user: str = "root", index: int = 1) -> Request:
    """Return the request for a command of etcdctl, such as ``user add ann``."""
    words = command.split(" ")
    field, arguments = AUTH_FIELDS[" ".join(words[:2])], dict(enumerate(map(str.encode, words[2:]), 1))
    if words[1] == "grant-permission":
        arguments = {1: arguments[1], 2: encode_message({2: arguments[2], 3: arguments.get(3, b"")})}
    return Request(index, index, user, field, encode_message(arguments))


def access_after(*commands: str) -> Access:
    access = Access()
    for command in commands:
        assert access.apply(auth_request(command)), command
    return access


@pytest.mark.parametrize(
    ("command", "is_applied_without_auth", "is_applied_with_auth"),
    [
        ("auth enable", True, False),
        ("auth disable", False, True),
        ("user add bob", True, True),
        ("user add ann", False, False),
        ("user add", False, False),
        ("user delete ann", True, True),
        ("user delete bob", False, False),
        ("user delete root", True, False),
        ("user passwd ann", True, True),
        ("user passwd bob", False, False),
        ("user grant-role root reader", True, True),
        ("user grant-role ann reader", False, False),
        ("user grant-role ann writer", False, False),
        ("user grant-role bob reader", False, False),
        ("user revoke-role ann reader", True, True),
        ("user revoke-role ann root", False, False),
        ("user revoke-role admin root", True, True),
        ("user revoke-role root root", True, False),
        ("role delete reader", True, True),
        ("role delete writer", False, False),
        ("role delete root", True, False),
        ("role grant-permission reader /a /b", True, True),
        ("role grant-permission reader /c", True, True),
        ("role grant-permission reader /c \0", True, True),
        ("role grant-permission reader /c /c", False, False),
        ("role grant-permission reader  /c", False, False),
        ("role grant-permission writer /c", False, False),
        ("role revoke-permission reader /a /b", True, True),
        ("role revoke-permission reader /a", False, False),
    ],
)
def test_requests_for_users_and_roles_follow_the_rules_of_etcd(
    command: str, is_applied_without_auth: bool, is_applied_with_auth: bool
) -> None:
    assert access_after(*PREPARATION).apply(auth_request(command)) == is_applied_without_auth
    assert access_after(*PREPARATION, "auth enable").apply(auth_request(command)) == is_applied_with_auth


def test_with_authentication_only_users_with_the_role_root_change_anything() -> None:
    assert access_after(*PREPARATION).apply(auth_request("user add bob", "ann"))
    access = access_after(*PREPARATION, "auth enable")
    assert [access.apply(auth_request("user add bob", user)) for user in ("ann", "admin")] == [False, True]


def test_authentication_needs_the_role_root_which_need_not_exist() -> None:
    assert not access_after("user add root").apply(auth_request("auth enable"))
    access = access_after("user add root", "user grant-role root root", "auth enable")
    assert access.revision == 3, "enabling does not count as a change"


def test_a_deleted_role_is_revoked_from_its_users() -> None:
    assert access_after(*PREPARATION, "role delete reader").users[b"ann"] == set()


def test_an_empty_key_range_counts_if_the_database_has_it() -> None:
    """Only etcd 3.4 accepts such a permission."""
    requests = [auth_request("role grant-permission reader /c /c"), Request(2, 2, "", 4, b"")]
    before = State(access_after("role add reader"), Membership())
    granted = State(Access(revision=3, roles={b"reader": frozenset([(b"/c", b"/c")])}), Membership())
    assert find_applied(requests, before, granted) == {1: True}
    assert find_applied(requests, before, before) == {}


def test_a_new_database_has_the_initial_state(archived: ArchivedMember) -> None:
    with contextlib.closing(Database(archived.save_snapshot(110).path)) as stored:
        assert Access.of(stored) == Access()


def test_a_request_for_keys_changes_no_access() -> None:
    assert not Access().apply(Request(1, 1, "root", 4, b""))
