# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a request can have done to keys, and how other requests are described."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.join import group_into_writes
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import (
    Outcome,
    Request,
    decode_key_request,
    describe_request,
    determine_outcome,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import revisions
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import encode_message
from ansible_collections.quorum.etcd.tests.unit.support.stored_keys import StoredKeys

PUT, DELETE, TXN, COMPACTION, REVOKE, ALARM = 4, 5, 6, 7, 9, 10
Content = t.Dict[int, t.Union[int, bytes]]


def request(field: int, content: Content, user: str = "ann") -> Request:
    return Request(1, 1, user, field, encode_message(content))


def outcome(asked: Request, *, deleted: bool = False, accepted: bool = True) -> Outcome:
    """Return what a request can have done if the next write is ``/a=1`` with the lease 7, or its deletion."""
    stored = StoredKeys()
    stored.put(b"/a", b"1", lease=7)
    if deleted:
        stored.delete(b"/a")
    *_earlier, write = group_into_writes(revisions(stored), (b"",))
    return determine_outcome(decode_key_request(asked), write, {b"/a": 7}, stored.read, accepted=accepted)


@pytest.mark.parametrize(
    ("field", "content", "makes_put", "makes_deletion"),
    [
        pytest.param(PUT, {1: b"/a", 2: b"1", 3: 7}, True, False, id="the same put"),
        pytest.param(PUT, {1: b"/b", 2: b"1", 3: 7}, False, False, id="another key"),
        pytest.param(PUT, {1: b"/a", 2: b"2", 3: 7}, False, False, id="another value"),
        pytest.param(PUT, {1: b"/a", 2: b"1", 3: 8}, False, False, id="another lease"),
        pytest.param(PUT, {1: b"/a", 2: b"1", 6: 1}, True, False, id="keeps the lease"),
        pytest.param(PUT, {1: b"/a", 3: 7, 5: 1}, True, False, id="keeps the value"),
        pytest.param(PUT, {1: b"/a"}, False, False, id="an empty value"),
        pytest.param(DELETE, {1: b"/a"}, False, True, id="deletes the key"),
        pytest.param(DELETE, {1: b"/b"}, False, False, id="deletes another key"),
        pytest.param(REVOKE, {1: 7}, False, True, id="revokes its lease"),
        pytest.param(REVOKE, {1: 8}, False, False, id="revokes another lease"),
        pytest.param(TXN, {3: encode_message({3: encode_message({1: b"/a"})})}, False, True, id="deletes on failure"),
        pytest.param(TXN, {1: encode_message({3: b"\x0a\x02/a"})}, False, False, id="only compares"),
        pytest.param(TXN, {2: encode_message({1: encode_message({1: b"/a"})}), 3: b""}, False, False, id="only reads"),
    ],
)
def test_a_request_only_matches_a_write_with_its_effect(
    field: int, content: Content, makes_put: bool, makes_deletion: bool
) -> None:
    assert [outcome(request(field, content), deleted=deleted).made for deleted in (False, True)] == [
        makes_put,
        makes_deletion,
    ]


def test_a_revocation_that_has_not_made_the_next_write_has_changed_nothing() -> None:
    assert [outcome(request(REVOKE, {1: lease}), deleted=True).silent for lease in (7, 8)] == [False, True]


@pytest.mark.parametrize(
    ("asked", "may_be_rejected"),
    [
        pytest.param(request(PUT, {1: b"/a", 2: b"1", 3: 7}), True, id="a user may lack the permission"),
        pytest.param(request(PUT, {1: b"/a", 2: b"1", 3: 7}, "root"), False, id="root has all permissions"),
        pytest.param(request(PUT, {1: b"/a", 3: 7, 5: 1}, "root"), True, id="the key may be missing"),
    ],
)
def test_a_put_may_have_changed_nothing_if_rejections_are_unknown(asked: Request, may_be_rejected: bool) -> None:
    assert not outcome(asked).silent
    assert outcome(asked, accepted=False).silent == may_be_rejected


@pytest.mark.parametrize(
    ("field", "user", "shown"), [(REVOKE, "root", ""), (REVOKE, "ann", "ann"), (PUT, "root", "root")]
)
def test_only_a_revocation_by_root_may_be_an_expiry(field: int, user: str, shown: str) -> None:
    assert request(field, {}, user).by == shown


def member_change(kind: int, member_id: int, **about: object) -> Request:
    return request(0, {2: kind, 3: member_id, 4: json.dumps(about).encode() if about else b""})


def test_the_complete_descriptions_of_changes_that_concern_no_keys() -> None:
    permission = encode_message({1: 1, 2: b"/a"})
    described = {
        request(1104, {1: b"ann", 2: b"reader"}): ("users", "user ann got the role reader"),
        request(1203, {1: b"reader", 2: permission}): ("users", "role reader may write /a"),
        request(1204, {1: b"reader", 2: b"/a"}): ("users", "role reader lost its permission for /a"),
        request(ALARM, {1: 1, 2: 0x1F, 3: 1}): ("alarms", "alarm NOSPACE raised, n1"),
        request(ALARM, {1: 2, 2: 0x2F, 3: 2}): ("alarms", "alarm CORRUPT disarmed, 2f"),
        request(ALARM, {1: 0}): ("", ""),
        request(COMPACTION, {1: 5000}): ("compactions", "history before revision 5,000 discarded"),
        request(8, {1: 60}): ("", ""),
        member_change(0, 0x2F, name="n2", peerURLs=["http://n2"]): ("members", "member n2 added"),
        member_change(3, 0x2F, peerURLs=["http://n2"]): ("members", "member http://n2 added as a learner"),
        member_change(0, 0x1F, isPromote=True): ("members", "member n1 is a voter now"),
        member_change(1, 0x2F): ("members", "member 2f removed"),
    }
    assert {asked: describe_request(asked, {"1f": "n1"}) for asked in described} == described
