# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The changes in a WAL archive, with their times and users.

``tests/integration/backups/test_history.py`` uses real servers.
"""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.parts import choose_parts
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.read import (
    Effect,
    KeyChange,
    Reader,
    Refusals,
    Wanted,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import KINDS, PUBLISHED
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import find_cluster_backups
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import encode_message
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd, FakeServer
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import (
    DENIED_USER,
    Operation,
    add_member,
    add_user,
    compact,
    delete_prefix,
    put,
    rejection_line,
    remove_member,
    revoke,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember


def read(etcd: FakeEtcd, member: ArchivedMember, since: float = 101, until: float = 1000, **filters: t.Any) -> Reader:
    kept = find_cluster_backups(str(member.backups), "etcd", ())
    reader = Reader(lambda _version: etcd.binaries, str(member.backups), Wanted(since, until, **filters))
    for part in choose_parts(kept.chains, kept.snapshots, since, until)[0]:
        reader.read(part)
    return reader


def changed_keys(reader: Reader) -> list[str]:
    return [change.key for effect in reader.changes for change in effect.key_changes]


@pytest.mark.parametrize("values", [True, False])
def test_a_write_has_its_time_user_member_and_sizes(etcd: FakeEtcd, archived: ArchivedMember, values: bool) -> None:
    archived.append(110, put("/color", "red"), "ann")
    archived.append(120, put("/color", "blue"), "bob")
    archived.append(130, delete_prefix("/color"), "eve")
    archived.archive(200)
    red, blue = ("red", "blue") if values else (None, None)
    created, changed, deleted = read(etcd, archived, values=values).changes
    assert created == Effect(
        "keys",
        2,
        110,
        exact=True,
        entry="c1-2",
        users=("ann",),
        members=("n1",),
        prefix="/color",
        count=1,
        key_changes=(KeyChange("/color", "created", 3, None, red, None),),
    )
    assert (changed.users, changed.key_changes) == (("bob",), (KeyChange("/color", "changed", 4, 3, blue, red),))
    assert (deleted.users, deleted.key_changes) == (("eve",), (KeyChange("/color", "deleted", None, 4, None, blue),))


@pytest.mark.parametrize(
    ("filters", "expected"),
    [
        ({}, ["/a/1", "/b/1", "/a/2"]),
        ({"since": 120}, ["/b/1", "/a/2"]),
        ({"since": 120.1}, ["/b/1", "/a/2"]),
        ({"since": 120.2}, ["/a/2"]),
        ({"until": 120}, ["/a/1", "/b/1"]),
        ({"prefixes": (b"/a/",)}, ["/a/1", "/a/2"]),
        ({"user": "bob"}, ["/b/1"]),
        ({"kinds": ("users",)}, []),
    ],
    ids=str,
)
def test_changes_are_filtered(
    etcd: FakeEtcd, archived: ArchivedMember, filters: dict[str, t.Any], expected: list[str]
) -> None:
    for moment, key, user in ((110, "/a/1", "ann"), (120, "/b/1", "bob"), (130, "/a/2", "ann")):
        archived.append(moment, put(key), user)
    archived.archive(200)
    reader = read(etcd, archived, **filters)
    assert (changed_keys(reader), reader.total) == (expected, len(expected))


@pytest.mark.parametrize(
    ("filters", "suggestions"),
    [
        ({"prefixes": (b"/app/", b"/gone"), "user": "ann"}, []),
        ({"prefixes": (b"/app/",), "since": 150}, []),
        ({"prefixes": (b"/app/", b"/app/*")}, ["/app/ (a prefix has no wildcards)"]),
        ({"prefixes": (b"app/",)}, ["/app/"]),
        ({"user": "anne"}, ["ann, bob"]),
    ],
    ids=str,
)
def test_a_filter_that_matches_nothing_is_named_with_a_suggestion(
    etcd: FakeEtcd, archived: ArchivedMember, filters: dict[str, t.Any], suggestions: list[str]
) -> None:
    archived.append(110, put("/app/1"), "ann")
    archived.append(120, put("/gone"), "bob")
    archived.append(130, delete_prefix("/gone"), "bob")
    archived.archive(200)
    sentences = read(etcd, archived, **filters).describe_unmatched()
    assert len(sentences) == len(suggestions)
    assert all(map(str.endswith, sentences, suggestions))


@pytest.mark.parametrize(("oldest", "expected", "servers"), [(True, ["110", "111"], 1), (False, ["131", "132"], 3)])
def test_the_limit_keeps_the_first_or_the_last_changes(
    etcd: FakeEtcd,
    archived: ArchivedMember,
    monkeypatch: pytest.MonkeyPatch,
    oldest: bool,
    expected: list[str],
    servers: int,
) -> None:
    monkeypatch.setattr(replay, "PORTION_BYTES", 1)
    archived.archive(101)
    for moment in (110, 120, 130):
        archived.put_times(moment, moment + 1, moment + 2)
        archived.archive(moment + 5)
    reader = read(etcd, archived, limit=2, oldest=oldest)
    assert (changed_keys(reader), len(etcd.servers)) == (expected, servers)
    assert reader.total > 2


def test_each_change_is_reported_once_across_portions(
    etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(replay, "PORTION_BYTES", 1)
    for moment in (110, 120, 130):
        archived.put_times(moment, moment + 1)
        archived.append(moment + 2, add_user(f"user{moment}"))
        archived.archive(moment + 5)
    changes = read(etcd, archived, kinds=("keys", "users")).changes
    assert [change.time for change in changes] == [110, 111, 112, 120, 121, 122, 130, 131, 132]
    assert all(change.certain for change in changes)


def test_a_rejected_request_is_not_reported(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.append(110, put("/a"), DENIED_USER)
    archived.append(120, put("/a"), "ann")
    archived.append(130, add_user("bob"))
    archived.append(140, add_user("bob"))
    archived.archive(200)
    assert [(change.time, change.users) for change in read(etcd, archived, kinds=KINDS).changes] == [
        (120, ("ann",)),
        (130, ("",)),
    ]


@pytest.mark.parametrize(("seconds", "is_complete"), [([0] * 49, True), ([0] * 50, False), ([0, 1] * 49, True)])
def test_the_list_of_rejections_is_incomplete_if_etcd_may_have_dropped_messages(
    seconds: list[int], is_complete: bool
) -> None:
    lines = [rejection_line(request_id, second) for request_id, second in enumerate(seconds)]
    assert Refusals.of(["other line", *lines]) == (set(range(len(seconds))), is_complete)


@pytest.mark.parametrize(("second_time", "is_exact"), [(120.0, False), (110.05, True)])
def test_all_possible_users_are_named_if_rejections_may_be_missing(
    etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch, second_time: float, is_exact: bool
) -> None:
    monkeypatch.setattr(FakeServer, "read_log_lines", lambda _self: [rejection_line(0)] * 50)
    archived.append(110, put("/a"), DENIED_USER)
    archived.append(second_time, put("/a"), "ann")
    archived.append(130, compact(1))
    archived.append(140, Operation(10, {1: 1, 2: 0x1F, 3: 1}))  # an alarm, which etcd never rejects
    archived.archive(200)
    write, compaction, alarm = read(etcd, archived, kinds=KINDS).changes
    assert (write.users, write.time) == ((DENIED_USER, "ann"), second_time)
    assert (write.exact, write.entry) == (is_exact, "c1-3" if is_exact else "")
    assert (compaction.certain, alarm.certain) == (False, True)


def test_a_compaction_does_not_hide_the_changes_before_it(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    for moment in (110, 120, 130):
        archived.append(moment, put("/a", str(moment)))
    archived.append(140, compact(4))
    archived.archive(200)
    *writes, compaction = read(etcd, archived, kinds=KINDS).changes
    assert [write.time for write in writes] == [110, 120, 130]
    assert (compaction.kind, compaction.revision, compaction.certain) == ("compactions", 4, True)


@pytest.mark.parametrize("is_in_earlier_piece", [True, False])
def test_entries_that_a_new_leader_has_replaced_are_not_reported(
    etcd: FakeEtcd, archived: ArchivedMember, is_in_earlier_piece: bool
) -> None:
    archived.append(110, put("/a"), "deposed")
    if is_in_earlier_piece:
        archived.archive(115)
    archived.lose_uncommitted(1)
    archived.append(120, put("/a"), "ann")
    archived.archive(200)
    assert [(change.time, change.users) for change in read(etcd, archived).changes] == [(120, ("ann",))]


def test_the_end_of_a_lease_from_before_the_snapshot_is_recognized(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.append(105, put("/locks/a", lease=7))
    archived.append(106, put("/locks/b", lease=7))
    archived.archive(110, raft_snapshot=True)
    archived.save_snapshot(120)
    archived.append(150, revoke(7))
    archived.archive(200)
    (change,) = read(etcd, archived, since=130).changes
    assert (change.lease_ended, change.prefix, change.count, change.members) == (True, "/locks/", 2, ("n1",))


def test_members_that_have_left_keep_their_names(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.append(105, add_member(0x2F, "in-snapshot"))
    archived.archive(110, raft_snapshot=True)
    archived.save_snapshot(120)
    archived.append(140, add_member(0x3F, "in-wal"))
    archived.append(141, add_member(0x4F, ""))
    archived.append(142, Operation(PUBLISHED, {1: 0x4F, 2: encode_message({1: b"published"})}))
    for member_id in (0x2F, 0x3F, 0x4F):
        archived.append(150, put("/a"), via=member_id)
        archived.append(160, remove_member(member_id))
    archived.archive(200)
    changes = read(etcd, archived, since=130).changes
    assert [change.members for change in changes] == [("in-snapshot",), ("in-wal",), ("published",)]


def test_changes_that_the_archiver_did_not_see_arrive_have_no_exact_time(
    etcd: FakeEtcd, archived: ArchivedMember
) -> None:
    archived.put_times(100, 105)
    archived.archive(110)
    archived.put_times(111, 150, 160)
    archived.archive(200, timed_from=150)
    changes = read(etcd, archived, since=90).changes
    assert [(change.time, change.exact) for change in changes] == [
        (100, False),
        (105, True),
        (150, False),
        (150, True),
        (160, True),
    ]


@pytest.mark.parametrize(("since", "expected"), [(120.5, ["/late"]), (120.9, [])])
def test_a_change_that_was_read_late_counts_until_it_was_read(
    etcd: FakeEtcd, archived: ArchivedMember, since: float, expected: list[str]
) -> None:
    archived.append(119.9, put("/early"))
    archived.append(120, put("/late"), read_at=120.6)
    archived.archive(200)
    assert changed_keys(read(etcd, archived, since=since)) == expected


def test_pieces_from_before_the_wanted_time_are_replayed_without_being_examined(
    etcd: FakeEtcd, archived: ArchivedMember
) -> None:
    for moment in (110, 120, 130):
        archived.put_times(*range(moment, moment + 4))
        archived.archive(moment + 5)
    assert changed_keys(read(etcd, archived, since=129)) == ["130", "131", "132", "133"]
    assert [(len(server.entries), "ETCD_LOGGER" in server.settings) for server in etcd.servers] == [
        (9, False),
        (6, True),
    ]


def test_an_early_piece_is_examined_if_its_entries_may_be_from_the_wanted_time(
    etcd: FakeEtcd, archived: ArchivedMember
) -> None:
    archived.archive(101)
    archived.put_times(102, 103, 104, 105)
    archived.archive(110, timed_from=150)  # written while the archiver was still catching up
    archived.put_times(160)
    archived.archive(200)
    assert changed_keys(read(etcd, archived, since=140)) == ["102", "103", "104", "105", "160"]


def test_changes_in_the_archives_of_two_members_are_reported_once(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    other = ArchivedMember(archived.backups, "2f")
    for member in (archived, other):
        member.archive(101)
        member.put_times(110, 120)
    archived.archive(125)
    other.put_times(130)
    other.archive(200)
    reader = Reader(lambda _version: etcd.binaries, str(archived.backups), Wanted(101, 200))
    for member in (archived, other):
        (part,), _gaps = choose_parts([member.chain], (), 101, 200)
        reader.read(part)
    assert changed_keys(reader) == ["110", "120", "130"]


def test_raft_snapshots_and_idle_periods_do_not_hide_earlier_changes(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.archive(101)
    archived.append(110, put("/a"), "ann")
    archived.archive(115, raft_snapshot=True)
    archived.archive(120)
    archived.append(130, put("/b"), "bob")
    archived.archive(200)
    assert [(change.time, change.users) for change in read(etcd, archived).changes] == [
        (110, ("ann",)),
        (130, ("bob",)),
    ]


def test_the_last_request_in_the_snapshot_is_not_matched_with_a_later_write(
    etcd: FakeEtcd, archived: ArchivedMember
) -> None:
    archived.archive(101, raft_snapshot=True)
    archived.append(110, put("/a"), "ann")
    archived.save_snapshot(115)
    archived.append(130, put("/a"), "bob")
    archived.archive(200)
    assert [change.users for change in read(etcd, archived, since=120).changes] == [("bob",)]


def test_a_write_without_a_known_request_is_no_expiry_of_a_lease(
    etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(FakeServer, "read_log_lines", lambda _self: [rejection_line(0x1F << 48 | 2)])
    archived.append(110, put("/a"), "ann")
    archived.archive(200)
    assert [(change.users, change.lease_ended) for change in read(etcd, archived, since=90).changes] == [((), False)]


def test_a_few_early_entries_are_not_worth_a_server_of_their_own(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.put_times(102, 103)
    archived.archive(110)
    archived.put_times(150)
    archived.archive(200)
    assert (changed_keys(read(etcd, archived, since=140)), len(etcd.servers)) == (["150"], 1)


def test_a_time_without_writes_has_no_changes(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.put_times(102, 103, 104, 105)
    archived.archive(110)
    archived.archive(200)
    assert (changed_keys(read(etcd, archived, since=140)), len(etcd.servers)) == ([], 1)
