# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys import transactions
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.restore import (
    Keys,
    Restored,
    RestorePolicy,
    Restorer,
    distinct_prefixes,
    format_restored,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import NoSpace, NotFound, Refused, Rejected
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.stored_keys import StoredKeys


@pytest.fixture
def cluster() -> FakeCluster:
    return FakeCluster()


@pytest.fixture
def snapshot() -> StoredKeys:
    """Ten keys of an application and one of another."""
    database = StoredKeys()
    for number in range(10):
        database.put(b"/app/%d" % number, b"old")
    database.put(b"/other", b"old")
    return database


def restore(
    cluster: FakeCluster,
    snapshot: StoredKeys,
    *,
    overwrite: bool | None = True,
    delete: bool = False,
    expired: bool = False,
    check_mode: bool = False,
) -> Restored:
    clients = [cluster.client("n1"), cluster.client("n2")]
    return Restorer(snapshot, clients, RestorePolicy(overwrite, delete, expired)).run([b"/app/"], check_mode=check_mode)


def content(cluster: FakeCluster) -> dict[bytes, bytes]:
    return {key: entry[0] for key, entry in cluster.keys.items()}


def test_keys_are_created_reset_and_deleted_as_the_options_say(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    snapshot.put(b"/app/lock", b"me", lease=5)
    snapshot.delete(b"/app/9")
    client = cluster.client("n1")
    client.put(b"/app/1", b"new")
    client.put(b"/app/2", b"old")
    client.put(b"/app/later", b"new")
    before = content(cluster)

    planned = restore(cluster, snapshot, expired=True, check_mode=True)
    assert content(cluster) == before
    assert (planned.created.count, planned.updated.names) == (8, ["/app/1"])
    assert (planned.surplus.names, planned.unleased.names) == (["/app/later"], ["/app/lock"])
    assert format_restored(planned, check_mode=True).splitlines() == [
        "nothing was changed yet. These keys would be",
        "  8 created: /app/0, /app/3, /app/4, /app/5, /app/6, …",
        "  1 reset to the value in the snapshot: /app/1",
        "  1 restored without their lease, so they do not expire: /app/lock",
        "  1 kept, although the snapshot does not have them: /app/later",
    ]

    missing = restore(cluster, snapshot, overwrite=False, expired=True)
    assert (missing.created, missing.newer.names) == (planned.created, ["/app/1"])
    assert content(cluster)[b"/app/1"] == b"new"
    assert restore(cluster, snapshot, delete=True).deleted.names == ["/app/later"]
    expected = {b"/app/%d" % number: b"old" for number in range(9)}
    assert content(cluster) == {**expected, b"/app/lock": b"me"}
    again = restore(cluster, snapshot, delete=True)
    assert not again.changed
    assert format_restored(again, check_mode=False) == "no key has to be changed"


@pytest.mark.parametrize(
    ("prefix", "suggested"), [(b"/app/*", ["/app/"]), (b"app/", ["/app/"]), (b"/*", []), (b"/zoo/", [])]
)
def test_a_prefix_without_keys_is_named_and_never_widened(
    cluster: FakeCluster, snapshot: StoredKeys, prefix: bytes, suggested: list[str]
) -> None:
    restorer = Restorer(snapshot, [cluster.client("n1")], RestorePolicy())
    prefixes = sorted([prefix, b"/other"])
    assert restorer.run(prefixes, check_mode=False).created.names == ["/other"]
    (sentence,) = restorer.describe_unmatched(prefixes)
    assert re.findall(r"with ([^\s,]+)", sentence) == [prefix.decode(), *suggested]


def test_keys_that_other_clients_change_meanwhile_are_skipped(
    cluster: FakeCluster, snapshot: StoredKeys, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster.client("n1").put(b"/app/4", b"present")
    write_if = Client.write_if
    others = [(b"/app/3", b"theirs"), (b"/app/4", b"theirs")]

    def slow(self: Client, writes: t.Sequence[Write], **options: t.Any) -> int | None:
        while others:
            cluster.client("n2").put(*others.pop())
        return write_if(self, writes, **options)

    monkeypatch.setattr(Client, "write_if", slow)
    restored = restore(cluster, snapshot)
    assert (restored.created.count, restored.conflicts.names) == (8, ["/app/3", "/app/4"])
    assert not restored.updated.count
    assert content(cluster)[b"/app/3"] == content(cluster)[b"/app/4"] == b"theirs"


def test_an_interrupted_restore_is_run_again(
    cluster: FakeCluster, snapshot: StoredKeys, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(transactions, "_MAX_TRANSACTION_WRITES", 3)
    write_if, batches = Client.write_if, [1, 2]

    def interrupted(self: Client, writes: t.Sequence[Write], **options: t.Any) -> int | None:
        if not batches:
            raise KeyboardInterrupt
        batches.pop()
        return write_if(self, writes, **options)

    monkeypatch.setattr(Client, "write_if", interrupted)
    with pytest.raises(KeyboardInterrupt):
        restore(cluster, snapshot)
    monkeypatch.setattr(Client, "write_if", write_if)
    assert len(cluster.keys) == 6
    assert restore(cluster, snapshot).created.count == 4
    assert len(cluster.keys) == 10


def test_a_lost_answer_is_no_conflict(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    cluster.loses = ["KV/Txn"]
    restored = restore(cluster, snapshot)
    assert (restored.created.count, restored.conflicts.count) == (10, 0)


def test_transactions_are_split_to_fit_lower_limits_of_the_cluster(
    cluster: FakeCluster, snapshot: StoredKeys, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster.max_txn_ops = 3
    snapshot.put(b"/app/large", bytes(1000))
    write_if = Client.write_if

    def limited(self: Client, writes: t.Sequence[Write], **options: t.Any) -> int | None:
        if sum(len(write.value or b"") for write in writes) > 900:
            raise Rejected("too large", reason="etcdserver: request is too large")
        return write_if(self, writes, **options)

    monkeypatch.setattr(Client, "write_if", limited)
    restored = restore(cluster, snapshot)
    assert (restored.created.count, restored.oversized.names) == (10, ["/app/large"])


def test_full_database_ends_the_restore(
    cluster: FakeCluster, snapshot: StoredKeys, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(self: Client, writes: t.Sequence[Write], **_options: t.Any) -> int | None:
        raise NoSpace("full", reason="etcdserver: mvcc: database space exceeded")

    monkeypatch.setattr(Client, "write_if", full)
    with pytest.raises(NoSpace):
        restore(cluster, snapshot)


def test_remedy_for_an_empty_prefix() -> None:
    tried(
        lambda: distinct_prefixes(["/app/", ""]),
        lambda: distinct_prefixes(["/app/", "/web/"]),
    )


def test_key_that_has_a_lease_keeps_it(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    for key in (b"/app/1", b"/app/2"):
        snapshot.put(key, b"old", lease=5)
        cluster.client("n1").put(key, b"new")
    cluster.leased[b"/app/1"] = 9
    assert restore(cluster, snapshot, expired=True).unleased.names == ["/app/2"]
    assert cluster.leased == {b"/app/1": 9}


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("delete", [False, True])
def test_differing_keys_are_listed_before_any_change(
    cluster: FakeCluster, snapshot: StoredKeys, monkeypatch: pytest.MonkeyPatch, delete: bool, check_mode: bool
) -> None:
    monkeypatch.setattr(transactions, "_MAX_TRANSACTION_WRITES", 3)
    cluster.client("n1").put(b"/app/00", b"later")
    cluster.client("n1").put(b"/app/9", b"new")
    before = content(cluster)
    with pytest.raises(Refused, match="/app/9") as caught:
        restore(cluster, snapshot, overwrite=None, delete=delete, check_mode=check_mode)
    assert content(cluster) == before
    assert caught.value.details["newer"] == {"count": 1, "names": ["/app/9"]}
    assert [refusal["code"] for refusal in caught.value.details["refusals"]] == ["keys-differ"]


def test_remedy_for_differing_keys(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    cluster.client("n1").put(b"/app/9", b"new")
    tried(
        lambda: restore(cluster, snapshot, overwrite=None),
        lambda: restore(cluster, snapshot, overwrite=False),
        lambda: restore(cluster, snapshot, overwrite=True),
        mentions=["overwrite"],
    )


def test_missing_keys_need_no_decision(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    cluster.client("n1").put(b"/app/1", b"old")
    cluster.client("n1").put(b"/app/later", b"new")
    restored = restore(cluster, snapshot, overwrite=None)
    assert (restored.created.count, restored.surplus.count, len(cluster.keys)) == (9, 1, 11)


@pytest.mark.parametrize("overwrite", [None, False, True])
@pytest.mark.parametrize("has_ended", [False, True])
def test_keys_that_have_lost_their_lease_are_left_out(
    cluster: FakeCluster, snapshot: StoredKeys, overwrite: bool | None, has_ended: bool
) -> None:
    client = cluster.client("n1")
    lease = client.lease_grant(60)
    previous_lease = 55 if has_ended else client.lease_grant(60)
    snapshot.put(b"/app/leader", b"previous", lease=previous_lease)
    snapshot.put(b"/app/lock", b"previous", lease=previous_lease)
    client.write_if([Write(b"/app/leader", b"current", 0, lease)])
    restored = restore(cluster, snapshot, overwrite=overwrite)
    assert (restored.expired.names, restored.unleased.count) == (["/app/leader", "/app/lock"], 0)
    assert (content(cluster)[b"/app/leader"], b"/app/lock" in cluster.keys) == (b"current", False)
    assert cluster.leased == {b"/app/leader": lease}


def test_a_key_that_still_has_its_lease_is_overwritten(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    lease = cluster.client("n1").lease_grant(60)
    snapshot.put(b"/app/service", b"previous", lease=lease)
    cluster.client("n1").write_if([Write(b"/app/service", b"current", 0, lease)])
    assert restore(cluster, snapshot).updated.names == ["/app/service"]
    assert cluster.leased == {b"/app/service": lease}


@pytest.mark.parametrize("expired", [False, True])
def test_a_lease_may_end_during_the_restore(
    cluster: FakeCluster, snapshot: StoredKeys, monkeypatch: pytest.MonkeyPatch, expired: bool
) -> None:
    snapshot.put(b"/app/lock", b"me", lease=cluster.client("n1").lease_grant(60))
    write_if = Client.write_if

    def without_leases(self: Client, writes: t.Sequence[Write], **options: t.Any) -> int | None:
        if any(write.lease for write in writes):
            raise NotFound("not found", reason="etcdserver: requested lease not found")
        return write_if(self, writes, **options)

    monkeypatch.setattr(Client, "write_if", without_leases)
    restored = restore(cluster, snapshot, expired=expired)
    assert (restored.unleased if expired else restored.expired).names == ["/app/lock"]
    assert restored.created.count == len(cluster.keys) == 10 + expired


def test_all_keys_are_counted_but_only_the_first_are_named(cluster: FakeCluster, snapshot: StoredKeys) -> None:
    for number in range(10, 101):
        snapshot.put(b"/app/%d" % number, b"old")
    restored = restore(cluster, snapshot)
    assert (restored.created.count, len(restored.created.names)) == (101, 100)
    assert format_restored(restored, check_mode=False).startswith("101 ")


@pytest.mark.parametrize(("count", "text"), [(5, "0, 1, 2, 3, 4"), (6, "0, 1, 2, 3, 4, …")])
def test_ellipsis_means_that_there_are_more_keys(count: int, text: str) -> None:
    assert str(Keys(count, [str(number) for number in range(count)])) == text
