# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which changes of members etcd has applied, and what is not known. Those of users are compared with real servers."""

from __future__ import annotations

import copy
import json
import typing as t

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
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    Fields,
    decode_fields,
    encode_message,
)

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
        (ADD, 1, "a"),  # it is there
        (ADD, 2, "a"),  # its URL is taken
        (REMOVE, 3),  # there is none
        (ADD, 2, "b"),
        (UPDATE, 2, "a"),
        (UPDATE, 2, "c"),
        (REMOVE, 2),
        (ADD, 2, "b"),  # an ID is never used again
    )
    after = State(Access(), Membership({1: frozenset("a")}, set(), {2}))
    assert find_applied(requests, State(Access(), members(m1="a")), after) == {4: True, 6: True, 7: True}


def test_the_addition_of_a_second_learner_is_uncertain() -> None:
    """If it was refused, it is not known what else was."""
    requests = asked((ADD_LEARNER, 2, "b"), (ADD_LEARNER, 3, "c"))
    before, both = members(m1="a"), members(m1="a", m2="b", m3="c")
    both.learners.update((2, 3))
    assert find_applied(requests, State(Access(), copy.deepcopy(before)), State(Access(), both)) == {1: True, 2: False}
    one = Membership({1: frozenset("a"), 2: frozenset("b")}, {2})
    assert find_applied(requests, State(Access(), before), State(Access(), one)) == {1: False, 2: False}


def test_nothing_is_certain_if_etcd_had_other_rules() -> None:
    """Also what should have been refused may have happened."""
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
