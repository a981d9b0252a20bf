# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import bisect
import typing as t
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, KeyPage, KeyValue
from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys import restore as _restore
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.restore import reader_at_one_revision, walk
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Rejected
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster


class Server:
    """Counts keys as etcd does: all of the range, for each answer."""

    def __init__(self, keys: t.Iterable[bytes]) -> None:
        self.keys = sorted(keys)
        self.counted = 0

    def read(self, keys: KeyRange, length: int) -> KeyPage:
        first = bisect.bisect_left(self.keys, keys.first)
        end = len(self.keys) if keys.end == b"\0" else bisect.bisect_left(self.keys, keys.end)
        self.counted += max(end - first, 0)
        selected = self.keys[first:end][:length]
        return KeyPage(tuple(KeyValue(key, b"", 1, 1, 1) for key in selected), max(end - first, 0), 1)


@given(st.sets(st.binary(min_size=1, max_size=4)), st.binary(max_size=2))
def test_every_key_is_read_once(keys: set[bytes], prefix: bytes) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(_restore, "_FIRST_PAGE_KEYS", 1)
        patch.setattr(_restore, "_MAX_PAGE_KEYS", 3)
        patch.setattr(_restore, "_MAX_COUNTED_KEYS", 4)
        read = [entry.key for entry in walk(Server(keys).read, KeyRange.of_prefix(prefix))]
    assert read == sorted(key for key in keys if key.startswith(prefix))


@pytest.mark.parametrize("prefix", [b"/", b""])
def test_the_server_counts_few_keys_more_than_once(monkeypatch: pytest.MonkeyPatch, prefix: bytes) -> None:
    """Twice as many keys cost twice as much."""
    monkeypatch.setattr(_restore, "_MAX_PAGE_KEYS", 10)
    monkeypatch.setattr(_restore, "_MAX_COUNTED_KEYS", 100)
    counted = []
    for length in (5_000, 10_000):
        server = Server(b"/registry/pods/%06d" % number for number in range(length))
        assert sum(1 for _entry in walk(server.read, KeyRange.of_prefix(prefix))) == length
        counted.append(server.counted / length)
    assert counted[1] < 1.3 * counted[0], counted


def test_walk_continues_at_the_current_revision_after_a_compaction(monkeypatch: pytest.MonkeyPatch) -> None:
    """The rest is read as it is then."""
    monkeypatch.setattr(_restore, "_FIRST_PAGE_KEYS", 1)
    cluster = FakeCluster()
    client = cluster.client("n1")
    for number in range(3):
        client.put(b"k%d" % number, b"v")
    revisions = []
    get_range = Client.get_range

    def compacting(self: Client, keys: KeyRange, **options: t.Any) -> KeyPage:
        revisions.append(options["revision"])
        if len(revisions) == 2:
            client.put(b"k3", b"v")
            reason = "etcdserver: mvcc: required revision has been compacted"
            raise Rejected(reason, endpoint=self.endpoint, reason=reason)
        return get_range(self, keys, **options)

    monkeypatch.setattr(Client, "get_range", compacting)
    keys = [entry.key for entry in walk(reader_at_one_revision([client]), KeyRange.of_prefix(b"k"))]
    assert keys == [b"k0", b"k1", b"k2", b"k3"]
    assert revisions == [0, 4, 0]


def test_other_rejections_end_the_walk(monkeypatch: pytest.MonkeyPatch) -> None:
    get_range = mock.Mock(side_effect=Rejected("no", reason="required revision is a future revision"))
    monkeypatch.setattr(Client, "get_range", get_range)
    with pytest.raises(Rejected):
        list(walk(reader_at_one_revision([FakeCluster().client("n1")]), KeyRange.of_prefix(b"k")))
    assert get_range.call_count == 1
