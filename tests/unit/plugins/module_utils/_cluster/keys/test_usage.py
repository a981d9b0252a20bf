# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import random
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import KeyValue
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.usage import (
    KeyUsage,
    Summary,
    Usage,
    format_usage,
    usage_from_api,
    usage_from_revisions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.usage_report import (
    build_usage_result,
    usage_of_cluster,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import revisions, sort_by_key
from ansible_collections.quorum.etcd.plugins.modules import usage_info
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.stored_keys import StoredKeys


def keys_of(sizes: dict[str, int]) -> list[KeyUsage]:
    return [KeyUsage(name.encode(), Usage(1, sizes[name], 0, 1), 1) for name in sorted(sizes)]


def prefixes_of(sizes: dict[str, int]) -> list[tuple[str, int]]:
    return [(prefix.decode(), usage.size) for prefix, usage in Summary(keys_of(sizes)).prefixes()]


def test_prefix_is_omitted_if_a_longer_prefix_has_most_of_its_space() -> None:
    sizes = {f"/registry/events/default/{number}": 10 for number in range(50)}
    sizes.update({f"/registry/pods/{number % 30}/{number}": 10 for number in range(30)})
    sizes.update({f"/registry/{kind}/x": 3 for kind in "abcdef"})
    sizes.update({"/service/batman/leader": 50, "/service/batman/members/pg1": 30, "plain": 2})
    assert prefixes_of(sizes) == [
        ("/registry/", 818),
        ("/registry/events/default/", 500),
        ("/registry/pods/", 300),
        ("/service/batman/", 80),
    ]
    assert prefixes_of({"/a/b/1": 90, "/a/2": 10}) == [("/a/b/", 90)]
    assert prefixes_of({"a": 1, "/b": 2}) == []
    assert prefixes_of({}) == []


NAMES = st.text("/ab", min_size=1, max_size=8)


@given(st.dictionaries(NAMES, st.integers(1, 100)))
def test_the_sum_of_each_prefix_is_exact(sizes: dict[str, int]) -> None:
    summary = Summary(keys_of(sizes))
    assert summary.total.size == sum(sizes.values())
    for prefix, usage in summary.prefixes():
        below = [size for name, size in sizes.items() if name.startswith(prefix.decode())]
        assert (usage.count, usage.size) == (len(below), sum(below))


def test_many_prefixes_are_forgotten_and_large_ones_are_not() -> None:
    chance = random.Random(1)
    sizes = {f"/{chance.random()}/{number}": 1 for number in range(20_000)}
    sizes["/0.5/large"] = 3000
    summary = Summary(keys_of(sizes))
    assert len(summary._closed) < 1100
    assert [prefix for prefix, _usage in summary.prefixes()] == [b"/0.5/"]


def test_old_revisions_count_as_history() -> None:
    database = StoredKeys()
    for number in range(100):
        database.put(b"/leases/scheduler", b"%3d" % number * 100, lease=7)
    database.put(b"/pods/a", b"v" * 50_000)
    database.put(b"/events/b", b"v" * 20_000)
    database.delete(b"/events/b")
    database.raise_revision()
    summary = Summary(usage_from_revisions(sort_by_key(revisions(database))))
    total = summary.total
    assert (total.count, total.leased, total.revisions) == (2, 1, 103)
    assert 50_300 < total.size < 50_600
    assert 49_700 < total.history < 57_000
    assert [(prefix, usage.count, usage.revisions) for prefix, usage in summary.prefixes()] == [
        (b"/pods/", 1, 1),
        (b"/leases/", 1, 100),
        (b"/events/", 0, 2),
    ]
    assert summary.most_written.highest()[0] == (b"/leases/scheduler", 100)


def test_estimate_from_the_api_is_close_to_the_stored_size() -> None:
    """They take about as much there as in a database."""
    database = StoredKeys()
    entries = []
    for number in range(100):
        key, value = b"/app/%02d" % number, bytes(number)
        database.put(key, value)
        entries.append(KeyValue(key, value, 100, 100, 1))
    seen, stored = (
        Summary(usage_from_api(entries)).total,
        Summary(usage_from_revisions(sort_by_key(revisions(database)))).total,
    )
    assert abs(seen.size - stored.size) < 0.1 * stored.size


def test_long_names_are_shortened_in_the_table() -> None:
    result = {
        "total": {"count": 2, "size": 100, "leased": 0},
        "prefixes": [{"prefix": "/" + "鍵" * 500 + "/", "count": 2, "size": 100, "leased": 0}],
        "largest": [{"key": "k" * 1000, "size": 100}, {"key": "/b", "size": 1}],
        "most_written": [{"key": "/b", "writes": 1}],
        "leases": 0,
        "database": {"size": 20_000, "free": 4096},
    }
    text = format_usage(result)
    assert max(map(len, text.splitlines())) < 120
    assert "MOST OFTEN WRITTEN" not in text
    assert "snapshot" in text, "it says how to see the history"
    assert re.search(r"4\.0 KiB.*19\.4 KiB", text)


def test_remedy_for_a_cluster_without_a_healthy_server(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = FakeCluster(1)

    def read() -> None:
        usage_of_cluster([cluster.client("n1")])

    def mended() -> None:
        cluster.leader = "n1"
        read()

    cluster.leader = None
    monkeypatch.setattr(usage_info, "open_backup", lambda _path: contextlib.nullcontext((StoredKeys(), "")))
    tried(read, lambda: usage_info.usage_of_snapshot("/srv/etcd.db"), mended)


def test_ten_largest_keys_are_ranked() -> None:
    summary = Summary(keys_of({f"k{number:02}": number % 12 + 1 for number in range(6, 18)}))
    assert [size for _key, size in summary.largest.highest()] == list(range(12, 2, -1))


@pytest.mark.parametrize(("down", "reader"), [("", "n3"), ("n3", "n1")])
def test_keys_are_read_from_a_healthy_follower_or_else_from_the_leader(down: str, reader: str) -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    if down:
        cluster.members[down].up = False
    result = usage_of_cluster([cluster.client(name) for name in ("n1", "n4", "n3")])
    assert {name for name, rpc in cluster.asked if rpc == "KV/Range"} == {reader}
    assert sorted(result["total"]) == ["count", "leased", "size"]


def test_complete_report_of_a_snapshot() -> None:
    keys = [KeyUsage(b"/a/1", Usage(1, 2048, 1, 1500, 1024), 1500), KeyUsage(b"/b/1", Usage(1, 1024, 0, 1), 1)]
    report = build_usage_result(Summary(keys), 1, 8192, 2048, without=())["msg"]
    assert [" ".join(line.split()) for line in report.splitlines()] == [
        "keys: 2 with 3.0 KiB, and 1.0 KiB of history",
        "PREFIX KEYS SIZE HISTORY SHARE",
        "/a/ 1 2.0 KiB 1.0 KiB 75 %",
        "/b/ 1 1.0 KiB 0 B 25 %",
        "LARGEST KEYS SIZE",
        "/a/1 2.0 KiB",
        "/b/1 1.0 KiB",
        "MOST OFTEN WRITTEN WRITES",
        "/a/1 1,500",
        "leases: 1, keys with a lease: 1",
        "file: 8.0 KiB, of which a defragmentation would free 2.0 KiB, and after a compaction 3.0 KiB",
    ]


def test_prefix_with_five_percent_of_the_space_is_reported() -> None:
    assert prefixes_of({"/a/1": 91, "/b/1": 5, "/c/1": 4}) == [("/a/", 91), ("/b/", 5)]
