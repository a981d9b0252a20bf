# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The requests in the WAL are matched with the revisions that they can have made."""

from __future__ import annotations

import contextlib
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history import join
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.join import (
    group_into_writes,
    match_writes,
    previous_revisions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import (
    Request,
    decode_request,
    describe_request,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import KeyRevision, revisions
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    decode_fields,
    encode_message,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import Operation, compact
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.stored_keys import StoredKeys

PUT, DELETE, TXN, REVOKE = 4, 5, 6, 9
SUCCESS, FAILURE = 2, 3  # branches of a transaction


def put(key: bytes, value: bytes, **more: int) -> bytes:
    numbers = {"lease": 3, "ignore_value": 5, "ignore_lease": 6}
    return encode_message({1: key, 2: value, **{numbers[name]: number for name, number in more.items()}})


def asked(*requests: tuple[str, int, bytes]) -> list[Request]:
    """Encode and decode requests that are given as user, field and body."""
    made = []
    for index, (user, field, body) in enumerate(requests, 1):
        header = encode_message({1: 0xBEEF << 48 | index, 2: user.encode()})
        request = decode_request(
            decode_fields(encode_message({3: index, 4: encode_message({field: body, 100: header})}))
        )
        assert request is not None
        made.append(request)
    return made


def users(database: StoredKeys, requests: t.Sequence[Request], *, accepted: bool = True) -> list[list[str]]:
    """Return the users who can have made each revision."""
    all_writes = group_into_writes(revisions(database), (b"",))
    return [
        [request.by for request in made]
        for _write, made in match_writes(requests, all_writes, {}, database.read, accepted=accepted)
    ]


def test_either_branch_of_a_transaction_can_have_made_a_write() -> None:
    database = StoredKeys()
    database.put(b"/a", b"1")
    database.put(b"/a", b"2")
    branches = encode_message(
        {SUCCESS: encode_message({2: put(b"/a", b"1")}), FAILURE: encode_message({2: put(b"/a", b"2")})}
    )
    nested = encode_message({SUCCESS: encode_message({4: branches})})
    assert users(database, asked(("ann", TXN, nested), ("bob", TXN, branches))) == [["ann"], ["bob"]]


def test_a_request_that_etcd_may_have_refused_leaves_two_users() -> None:
    database = StoredKeys()
    database.put(b"/a", b"1")
    requests = asked(("ann", PUT, put(b"/a", b"1")), ("bob", PUT, put(b"/a", b"1")))
    assert users(database, requests[1:], accepted=False) == [["bob"]]
    assert users(database, requests, accepted=False) == [["ann", "bob"]]


def test_a_deletion_without_keys_has_made_nothing() -> None:
    database = StoredKeys()
    database.put(b"/a", b"1")
    database.delete(b"/a")
    one = encode_message({1: b"/b"})
    requests = asked(("ann", DELETE, one), ("bob", PUT, put(b"/a", b"1")), ("eve", DELETE, encode_message({1: b"/a"})))
    assert users(database, requests) == [["bob"], ["eve"]]


def test_the_expiry_of_a_lease_is_not_attributed_to_root() -> None:
    database = StoredKeys()
    database.put(b"/lock", b"", lease=7)
    database.delete(b"/lock")
    requests = asked(("ann", PUT, put(b"/lock", b"", lease=7)), ("root", REVOKE, encode_message({1: 7})))
    assert users(database, requests) == [["ann"], [""]]
    assert requests[1].ends_lease


def test_a_put_that_keeps_the_value_or_the_lease_is_matched() -> None:
    database = StoredKeys()
    database.put(b"/a", b"1", lease=7)
    database.put(b"/a", b"1")
    database.put(b"/a", b"2")
    requests = asked(
        ("ann", PUT, put(b"/a", b"1", lease=7)),
        ("bob", PUT, put(b"/a", b"", ignore_value=1)),
        ("eve", PUT, put(b"/a", b"2", ignore_lease=1)),
    )
    assert users(database, requests) == [["ann"], ["bob"], ["eve"]]


def test_names_in_other_changes_are_escaped() -> None:
    (request,) = asked(("root", 1100, encode_message({1: b"eve\x1b[2J\n"})))
    assert describe_request(request, {}) == ("users", "user eve\\x1b[2J\\n added")
    assert request.member == "beef"


def _simulated(seed: int) -> tuple[list[str], list[list[str]]]:
    """Let three users send similar requests. Return the real user and the possible users of each revision."""
    chance, database, truth = random.Random(seed), StoredKeys(), []
    there: dict[bytes, bytes] = {}
    requests = []
    for _request in range(400):
        user, key, value = (
            chance.choice(("ann", "bob", "eve")),
            b"/%d" % chance.randrange(3),
            b"%d" % chance.randrange(2),
        )
        kind = chance.randrange(3)
        if kind == 0:
            requests.append((user, PUT, put(key, value)))
            has_written = True
        elif kind == 1:
            requests.append((user, DELETE, encode_message({1: key})))
            has_written, value = key in there, b""
        else:  # it only writes if the key has some other value
            requests.append((user, TXN, encode_message({SUCCESS: encode_message({2: put(key, value)})})))
            has_written = chance.random() < 0.5
        if has_written:
            truth.append(user)
        if has_written and kind == 1:
            database.delete(key)
            del there[key]
        elif has_written:
            database.put(key, value)
            there[key] = value
    return truth, users(database, asked(*requests))


@pytest.mark.long
def test_the_real_user_is_always_among_the_possible_users() -> None:
    uncertain = total = 0
    for seed in range(30):
        truth, found = _simulated(seed)
        assert len(found) == len(truth)
        assert [number for number, user in enumerate(truth) if user not in found[number]] == [], seed
        uncertain += sum(len(set(possible)) > 1 for possible in found)
        total += len(truth)
    assert uncertain < total / 20


def key_change(key: bytes, revision: int = 2) -> KeyRevision:
    return KeyRevision(key, revision, 0, deleted=True, version=0, lease=0, position=0, size=0, stored=0)


def test_a_large_write_keeps_its_first_changes_and_counts_the_wanted_keys() -> None:
    changes = [key_change(b"/other"), *(key_change(b"/pods/%04d" % number) for number in range(1500))]
    (write,) = group_into_writes(changes, (b"/pods/",))
    assert (len(write.changes), write.own, write.total, write.prefix) == (1000, changes[1:101], 1500, b"/pods/")


def test_the_previous_revision_of_a_key_is_found_however_old_it_is(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(join, "_RECENT_REVISIONS", 1)
    database = StoredKeys()
    for key in (b"/old", b"/old", *[b"/busy"] * 30, b"/old", b"/new"):
        database.put(key, b"")
    changes = list(revisions(database))
    assert previous_revisions(database, changes[-3:]) == {changes[-3]: changes[-4], changes[-2]: changes[1]}


def test_writes_without_a_matching_request_have_no_user() -> None:
    database = StoredKeys()
    for key in (b"/a", b"/b", b"/c"):
        database.put(key, b"")
    assert users(database, asked(("ann", PUT, put(b"/a", b"")), ("bob", PUT, put(b"/x", b"")))) == [["ann"], [], []]


def test_a_revocation_does_not_match_the_deletion_of_a_key_that_has_left_its_lease() -> None:
    database = StoredKeys()
    database.put(b"/a", b"", lease=7)
    database.put(b"/a", b"")
    database.delete(b"/a")
    requests = asked(
        ("ann", PUT, put(b"/a", b"", lease=7)),
        ("ann", PUT, put(b"/a", b"")),
        ("bob", REVOKE, encode_message({1: 7})),
        ("eve", DELETE, encode_message({1: b"/a"})),
    )
    assert users(database, requests)[-1] == ["eve"]


def test_a_revocation_matches_a_key_whose_put_is_still_ambiguous() -> None:
    database = StoredKeys()
    database.put(b"/a", b"", lease=7)
    database.delete(b"/a")
    maybe_put = encode_message({SUCCESS: encode_message({2: put(b"/a", b"", lease=7)})})
    requests = asked(("ann", TXN, maybe_put), ("bob", REVOKE, encode_message({1: 7})))
    assert users(database, requests) == [["ann"], ["bob"]]


def test_memory_stays_bounded_if_every_request_is_ambiguous() -> None:
    database = StoredKeys()
    for _write in range(40):
        database.put(b"/a", b"")
    maybe_put = encode_message({SUCCESS: encode_message({2: put(b"/a", b"")})})
    requests = iter(asked(*[("ann", TXN, maybe_put)] * 40))
    _write_made, makers = next(
        match_writes(requests, group_into_writes(revisions(database), (b"",)), {}, database.read)
    )
    assert makers[0].entry == 1
    assert len(list(requests)) > 20, "the first write is yielded before the other requests are read"


def test_a_key_whose_earlier_revisions_are_compacted_has_no_previous_revision(archived: ArchivedMember) -> None:
    for value in ("1", "2"):
        archived.append(110, Operation(PUT, {1: b"/a", 2: value.encode(), 3: 0}))
    archived.append(120, compact(3))
    with contextlib.closing(Database(archived.save_snapshot(130).path)) as database:
        assert previous_revisions(database, revisions(database)) == {}


def test_an_unambiguous_write_is_yielded_before_later_requests_are_read() -> None:
    database = StoredKeys()
    for key in (b"/a", b"/b"):
        database.put(key, b"")
    requests = iter(asked(("ann", PUT, put(b"/a", b"")), ("bob", PUT, put(b"/b", b""))))
    next(match_writes(requests, group_into_writes(revisions(database), (b"",)), {}, database.read))
    assert len(list(requests)) == 1


def transaction(*keys: bytes) -> bytes:
    """Return a transaction that puts the first key on success, and the second key, if there is any, on failure."""
    return encode_message({branch: encode_message({2: put(key, b"")}) for branch, key in zip((SUCCESS, FAILURE), keys)})


@pytest.mark.parametrize(
    ("written", "sent", "expected"),
    [
        pytest.param("a", ["a", "b", "a"], [["0", "2"]], id="a request for another key"),
        pytest.param("aa", ["a", "aa"], [["0"], ["1"]], id="both have written"),
        pytest.param("ab", ["a", "ab", "b"], [["0", "1"], ["1", "2"]], id="either of two writes"),
        pytest.param("ab", ["a", "b", "a"], [["0"], ["1"]], id="a request after the last write"),
    ],
)
def test_a_request_is_only_named_if_all_other_requests_fit_too(
    written: str, sent: list[str], expected: list[list[str]]
) -> None:
    database = StoredKeys()
    for key in written:
        database.put(key.encode(), b"")
    requests = [(str(number), TXN, transaction(*map(str.encode, keys))) for number, keys in enumerate(sent)]
    assert users(database, asked(*requests)) == expected
