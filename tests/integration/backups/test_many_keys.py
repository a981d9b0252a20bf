# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test reading and restoring keys from snapshots that etcd has written."""

from __future__ import annotations

import contextlib
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.transactions import is_lease_missing
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import NotFound
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import revisions, sort_by_key
from ansible_collections.quorum.etcd.tests.integration.module_calls import run
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import (
    ALL_VERSIONS,
    ETCD_3_6,
    NEWEST_VERSION,
    OLDEST_VERSION,
)

pytestmark = pytest.mark.modules

BINARY = b"/app/\xff\x00\x1b[31m"

Clusters = t.Callable[..., Cluster]


def snapshot_of(cluster: Cluster, path: Path, version: str) -> str:
    command = [str(release(version) / "etcdctl"), f"--endpoints={cluster.endpoints[0]}", "snapshot", "save", str(path)]
    subprocess.run(command, env={"ETCDCTL_API": "3"}, capture_output=True, check=True)
    return str(path)


def content(client: Client) -> dict[bytes, bytes]:
    return {entry.key: entry.value for entry in client.get_prefix(b"").entries}


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_database_has_every_revision(clusters: Clusters, tmp_path: Path, version: str) -> None:
    """The keys and values have many sizes, and fill more pages than one branch page can refer to."""
    cluster = clusters(version).bootstrap(1)
    client = cluster.client()
    values = {b"/k/%0*d" % (1 + number % 200, number): bytes([number % 256]) * (number % 900) for number in range(900)}
    # Write the large value early. Otherwise its page is copied late, and etcd still counts the old page as in use.
    early = {b"/k/0": values[b"/k/0"], b"large": b"L" * 1_400_000}
    for key, value in {**early, **values, BINARY: b""}.items():
        client.put(key, value)
    first = client.put(b"/k/0", b"again")
    client.delete(b"/k/0")
    lease = client.lease_grant(600)
    client.write_if([Write(b"/k/0", b"leased", 0, lease)])
    with contextlib.closing(Database(snapshot_of(cluster, tmp_path / "snapshot", version))) as database:
        stored = list(sort_by_key(revisions(database)))
        latest = {revision.key: database.read(revision.position, revision.size) for revision in stored}
        assert latest == content(client)
        kept = [revision for revision in stored if revision.key == b"/k/0"]
        assert [(revision.revision, revision.version, revision.deleted) for revision in kept] == [
            (2, 1, False),
            (first, 2, False),
            (first + 1, 0, True),
            (first + 2, 1, False),
        ]
        assert [revision.lease for revision in kept] == [0, 0, 0, lease]
        status = client.status()
        assert database.size == status.db_size
        assert abs(database.count_free_bytes() - (status.db_size - status.db_size_in_use)) <= 20 * 4096


@pytest.mark.parametrize("version", [OLDEST_VERSION, NEWEST_VERSION])
def test_deleted_keys_come_back(clusters: Clusters, tmp_path: Path, version: str) -> None:
    cluster = clusters(version).bootstrap(1)
    client = cluster.client()
    for number in range(300):
        client.put(b"/app/%03d" % number, b"%d" % number)
    client.put(BINARY, b"\x00\xff")
    client.put(b"/app/large", b"L" * 1_500_000)
    client.put(b"/other", b"old")
    client.write_if([Write(b"/app/lock", b"me", 0, client.lease_grant(600))])
    snapshot = snapshot_of(cluster, tmp_path / "snapshot", version)
    before = content(client)
    client.delete(b"/app/", prefix=True)
    client.put(b"/app/001", b"new")
    client.put(b"/app/later", b"new")
    client.put(b"/other", b"new")

    options: dict[str, t.Any] = {"snapshot": snapshot, "prefixes": ["/app/"]}
    refused = run("restore_keys", *cluster.endpoints, **options)
    assert (refused["failed"], refused["newer"]["names"]) == (True, ["/app/001"])
    options["overwrite"] = True
    planned = run("restore_keys", *cluster.endpoints, **options, _ansible_check_mode=True)
    assert (planned["changed"], planned["created"]["count"], planned["updated"]["names"]) == (True, 301, ["/app/001"])
    assert len(content(client)) == 3
    restored = run("restore_keys", *cluster.endpoints, **options)
    for name in ("created", "updated", "surplus", "unleased", "expired"):
        assert restored[name] == planned[name]
    del before[b"/app/lock"]
    assert content(client) == {**before, b"/app/later": b"new", b"/other": b"new"}
    assert (restored["surplus"]["names"], restored["unleased"]["names"]) == (["/app/later"], [])
    assert restored["expired"]["names"] == ["/app/lock"]
    again = run("restore_keys", *cluster.endpoints, **options)
    assert (again["changed"], again["created"]["count"], again["updated"]["count"]) == (False, 0, 0)


@pytest.mark.parametrize("version", [OLDEST_VERSION, NEWEST_VERSION])
@pytest.mark.parametrize("transport", ["gateway", "grpc"])
def test_leased_keys_only_return_on_request(clusters: Clusters, tmp_path: Path, version: str, transport: str) -> None:
    cluster = clusters(version).bootstrap(1)
    client = cluster.client()
    ended, running = client.lease_grant(600), client.lease_grant(600)
    client.write_if([Write(b"/app/lock", b"me", 0, ended), Write(b"/app/service", b"up", 0, running)])
    options = {"snapshot": snapshot_of(cluster, tmp_path / "snapshot", version), "prefixes": ["/app/"]}
    client.lease_revoke(ended)
    client.delete(b"/app/service")
    with pytest.raises(NotFound) as caught:
        client.write_if([Write(b"/app/lock", b"me", 0, ended)])
    assert is_lease_missing(caught.value)

    def leases() -> dict[bytes, int]:
        return {entry.key: entry.lease for entry in client.get_prefix(b"/app/").entries}

    restored = run("restore_keys", *cluster.endpoints, **options, transport=transport)
    assert (restored["expired"]["names"], leases()) == (["/app/lock", "/app/service"], {})
    restored = run("restore_keys", *cluster.endpoints, **options, transport=transport, expired=True)
    assert (restored["unleased"]["names"], leases()) == (["/app/lock"], {b"/app/lock": 0, b"/app/service": running})


def test_keys_are_restored_within_the_request_limits_of_the_cluster(clusters: Clusters, tmp_path: Path) -> None:
    """Keys that exceed the new cluster's limits are split into smaller transactions, or reported as oversized."""
    former = clusters(ETCD_3_6).bootstrap(1)
    for number in range(50):
        former.client().put(b"/app/%d" % number, bytes(5000))
    former.client().put(b"/app/large", bytes(1_500_000))
    former.client().put(b"/app/medium", bytes(150_000))
    snapshot = snapshot_of(former, tmp_path / "snapshot", ETCD_3_6)
    cluster = clusters(ETCD_3_6).bootstrap(1, ETCD_MAX_TXN_OPS="7", ETCD_MAX_REQUEST_BYTES="100000")
    restored = run("restore_keys", *cluster.endpoints, snapshot=snapshot, prefixes=["/app/"])
    assert restored["created"]["count"] == 50, restored
    assert restored["oversized"]["names"] == ["/app/large", "/app/medium"]


def test_a_damaged_snapshot_is_refused(clusters: Clusters, tmp_path: Path) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    cluster.client().put(b"/app/a", b"v")
    path = Path(snapshot_of(cluster, tmp_path / "snapshot", ETCD_3_6))
    path.write_bytes(path.read_bytes().replace(b"/app/a", b"/app/b"))
    refused = run("restore_keys", *cluster.endpoints, snapshot=str(path), prefixes=["/app/"])
    assert (refused["failed"], "is damaged" in refused["msg"]) == (True, True)


def test_usage_info_finds_the_largest_prefixes_in_a_cluster_and_a_snapshot(clusters: Clusters, tmp_path: Path) -> None:
    """A running member and a snapshot show the same keys. The snapshot also shows their old revisions."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    client = cluster.client()
    for number in range(300):
        client.put(b"/registry/events/%d" % number, bytes(500))
        client.put(b"/registry/leases/scheduler", b"%300d" % number)
    client.put(BINARY, b"")
    client.write_if([Write(b"/lock", b"me", 0, client.lease_grant(600))])
    # Take the snapshot first, because it makes etcd flush all changes, so that the size of the database is final.
    stored = run("usage_info", snapshot=snapshot_of(cluster, tmp_path / "snapshot", ETCD_3_6))
    present = run("usage_info", *cluster.endpoints)
    assert [entry["prefix"] for entry in present["prefixes"]] == ["/registry/events/"]
    assert [entry["prefix"] for entry in stored["prefixes"]] == [
        "/registry/",
        "/registry/events/",
        "/registry/leases/",
    ]
    for usage in (present, stored):
        assert (usage["total"]["count"], usage["total"]["leased"], usage["leases"]) == (303, 1, 1)
        assert usage["most_written"][0] == {"key": "/registry/leases/scheduler", "writes": 300}
        assert usage["database"]["size"] == client.status().db_size
    assert stored["total"]["revisions"] == 602
    assert "history" not in present["total"]
    assert stored["total"]["history"] == pytest.approx(299 * 390, rel=0.1)
