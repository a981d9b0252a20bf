# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from unittest import mock

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import KeyValue, Write
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.restore import (
    Difference,
    differences,
    distinct_prefixes,
    restoring_write,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.transactions import batches
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import KeyRevision


def test_covered_prefixes_are_dropped() -> None:
    assert distinct_prefixes(["/b/", "/app/", "/app/x", "/app", "/b/"]) == [b"/app", b"/b/"]
    assert distinct_prefixes(["ä", "z"]) == [b"z", "ä".encode()]


VALUES = {1: b"old", 2: b"same", 3: b"new", 4: b"lock"}


def stored(key: bytes, number: int, lease: int = 0) -> KeyRevision:
    return KeyRevision(key, number, 0, False, 1, lease, number, len(VALUES[number]), 0)


def value_of(revision: KeyRevision) -> bytes:
    return VALUES[revision.position]


def test_each_differing_key_gets_a_conditional_write() -> None:
    snapshot = [
        stored(b"/a", 1),
        stored(b"/changed", 3, lease=5),
        stored(b"/quorum.etcd/turn", 4),
        stored(b"/same", 2, lease=5),
    ]
    present = [
        KeyValue(b"/changed", b"odd", 1, 7, 2, lease=9),
        KeyValue(b"/later", b"x", 1, 8, 1),
        KeyValue(b"/quorum.etcd/x", b"x", 1, 8, 1),
        KeyValue(b"/same", b"same", 1, 6, 1),
    ]
    different = list(differences(snapshot, present, value_of))
    assert different == [
        Difference(b"/a", snapshot[0], None),
        Difference(b"/changed", snapshot[1], present[0]),
        Difference(b"/later", None, present[1]),
    ]
    assert [restoring_write(difference, value_of) for difference in different] == [
        Write(b"/a", b"old", 0, 0),
        Write(b"/changed", b"new", 7, 9),
        Write(b"/later", None, 8, 0),
    ]


def test_batches_are_limited_by_number_and_size() -> None:
    small = [Write(b"%d" % number, b"v", 0) for number in range(300)]
    assert [len(batch) for batch in batches(small)] == [128, 128, 44]
    large = [Write(b"k", bytes(size), 0) for size in (400_000, 400_000, 400_000, 1_500_000, 10)]
    assert [len(batch) for batch in batches(large)] == [2, 1, 1, 1]
    assert [write for batch in batches(iter(large)) for write in batch] == large
    assert not list(batches([]))
    assert list(batches([large[3]])) == [[large[3]]]


def test_value_of_another_size_is_not_read_from_the_snapshot() -> None:
    read_value = mock.Mock()
    assert list(differences([stored(b"/a", 1)], [KeyValue(b"/a", b"longer", 1, 7, 2)], read_value))
    assert not read_value.called
