# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.bolt_pages import (
    SIZE,
    leaf,
    meta,
    page,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.data_files import (
    begin,
    field,
    normal,
    snap,
    snapshot,
    state,
    tree,
    varint,
    write,
)

ADD, REMOVE, UPDATE, ADD_LEARNER = 0, 1, 2, 3


def url(number: int) -> str:
    return f"http://192.0.2.{number}:2380"


def change(index: int, kind: int, member: int, *urls: str) -> bytes:
    """Encode a WAL entry for a membership change. A change without URLs is a promotion."""
    context = json.dumps({"id": member, "peerURLs": list(urls) or None, "isPromote": not urls}).encode()
    body = b"\x08\x01\x10" + varint(kind) + b"\x18" + varint(member) + field(4, context)
    return normal(index, body, kind=1)


def peer_urls(path: str) -> dict[str, tuple[str, ...]]:
    assert _datadir.observe(path).peer_urls == {}, "the log is only read if it matters"
    return _datadir.observe(path, last_index=True).peer_urls


def test_peer_urls_are_those_of_the_last_change(tmp_path: Path) -> None:
    first = [change(1, ADD, 0xA, url(1)), change(2, ADD, 0xB, url(2)), change(3, ADD, 0xC, url(3))]
    later = [change(5, UPDATE, 0xB, url(20)), change(6, REMOVE, 0xA), change(7, ADD, 0xC)]
    path = write(tmp_path, begin() + b"".join(first), begin() + b"".join(later))
    assert peer_urls(path) == {"b": (url(20),), "c": (url(3),)}


def test_older_changes_are_in_the_snapshot(tmp_path: Path) -> None:
    def member(number: int) -> dict[str, t.Any]:
        return tree(raftAttributes={"Value": json.dumps({"peerURLs": [url(number)]}), "Children": None})

    path = write(tmp_path, begin() + change(4, UPDATE, 0xA, url(9)) + snapshot(10) + change(12, UPDATE, 0xB, url(20)))
    snap(tmp_path, 10, tree(**{"0": tree(members=tree(**{"a": member(1), "000b": member(2)}))}))
    assert peer_urls(path) == {"a": (url(1),), "b": (url(20),)}


def founders() -> bytes:
    return begin() + b"".join(change(number, ADD, 9 + number, url(number)) for number in (1, 2, 3))


@pytest.mark.parametrize(("commit_index", "voter_ids"), [(3, "abc"), (4, "abc"), (5, "abcd"), (6, "bcd")])
def test_only_committed_changes_decide_about_the_voters(tmp_path: Path, commit_index: int, voter_ids: str) -> None:
    later = [change(4, ADD_LEARNER, 0xD, url(4)), change(5, ADD, 0xD), change(6, REMOVE, 0xA)]
    path = write(tmp_path, founders() + state(2) + b"".join(later) + state(commit_index))
    data = _datadir.observe(path, last_index=True)
    assert (data.commit_index, data.voter_ids, sorted(data.peer_urls)) == (commit_index, tuple(voter_ids), list("bcd"))


@pytest.mark.parametrize(
    "entries", [change(4, REMOVE, 0xA) + normal(4, b""), change(4, ADD, 0xD, url(1))], ids=["overwritten", "rejected"]
)
def test_change_without_effect_is_ignored(tmp_path: Path, entries: bytes) -> None:
    data = _datadir.observe(write(tmp_path, founders() + entries + state(4)), last_index=True)
    assert data.voter_ids == tuple(data.peer_urls) == tuple("abc")


def test_snapshot_tells_learners_from_voters(tmp_path: Path) -> None:
    def member(number: int, *, is_learner: bool) -> dict[str, t.Any]:
        attributes = json.dumps({"peerURLs": [url(number)], "isLearner": is_learner})
        return tree(raftAttributes={"Value": attributes, "Children": None})

    path = write(tmp_path, begin() + snapshot(10))
    snap(tmp_path, 10, tree(**{"0": tree(members=tree(a=member(1, is_learner=False), b=member(2, is_learner=True)))}))
    assert _datadir.observe(path, last_index=True).voter_ids == ("a",)


def database(path: str, **learners: bool) -> None:
    """Write a database with these members. Each keyword is a member, and its value is true for a learner."""
    stored = [
        (name.encode(), json.dumps({"peerURLs": [], **({"isLearner": True} if is_learner else {})}).encode())
        for name, is_learner in learners.items()
    ]
    bucket = struct.pack("<QQ", 0, 0) + page(0, 2, len(stored), leaf(*stored))
    pages = (meta(0, 2, 6), meta(1, 2, 7), page(2, 2, 1, leaf((b"members", bucket))), b"")
    file = Path(path, "member", "snap", "db")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(b"".join(content.ljust(SIZE, b"\0") for content in pages))


@pytest.mark.parametrize(
    ("learners", "index"),
    [
        ({"a": False, "b": True, "c": True}, 6),
        ({"a": False, "b": True, "c": False}, 5),
        ({"a": False, "b": False, "c": False}, 0),
        ({"a": False, "b": False, "c": False, "d": True}, 0),
        ({}, 0),
    ],
    ids=["both", "one", "none", "a learner", "another database"],
)
def test_promotions_that_the_database_lacks_are_found(tmp_path: Path, learners: dict[str, bool], index: int) -> None:
    added = [change(number, ADD, 9 + number, url(number)) for number in (1, 2, 3, 4)]
    path = write(tmp_path, begin() + b"".join([*added, change(5, ADD, 0xB), change(6, ADD, 0xC)]))
    database(path, **learners)
    assert _datadir.observe(path).promotion_index == 0, "the log is only read before an upgrade"
    assert _datadir.observe(path, v2_requests=True).promotion_index == index


def test_promotions_count_as_forgotten_while_the_database_cannot_be_read(tmp_path: Path) -> None:
    path = write(tmp_path, begin() + change(1, ADD, 0xA, url(1)) + change(5, ADD, 0xB) + snapshot(5))
    assert _datadir.observe(path, v2_requests=True).promotion_index == 5
    snap(tmp_path, 5, tree())
    assert _datadir.observe(path, v2_requests=True).promotion_index == 0, "etcd corrects them by the snapshot"
