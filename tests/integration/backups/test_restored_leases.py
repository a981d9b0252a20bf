# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that real members, restored from a backup, have neither its short leases nor the keys of these leases."""

from __future__ import annotations

import contextlib
import json
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.provided_files import read_history
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.verify import verify_restored_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import pack_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.replay import apply_requests
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import encode_message
from ansible_collections.quorum.etcd.tests.integration.backups.restoring import etcdctl, restore
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_4, ETCD_3_5, ETCD_3_6
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

pytestmark = pytest.mark.modules

PASSWORD = "sesame"
LONG_LEASE = 5
# The ID, the granted seconds and the keys of each lease. Clients may choose any ID, even a negative ID.
LEASES = (
    (1, 600, ("/app/leader", "/app/members/a")),
    (2, 900, ("/app/lock",)),
    (3, 600, ()),
    (-4, 600, ("/app/negative",)),
    (LONG_LEASE, 901, ("/app/event",)),
)
ENDED = {"leases": 4, "keys": 4}
MANY_LEASES = range(100, 5200)
GRANT_FIELD = 8  # in etcd's message InternalRaftRequest
STAYING_KEYS = [b"/app/config", b"/app/detached", b"/app/event"]


def post(server: Server, path: str, **request: object) -> None:
    """Send a request that etcdctl has no option for."""
    urllib.request.urlopen(f"{server.client_url}/v3/{path}", json.dumps(request).encode()).close()


def start_with_leases(cluster: Cluster) -> Server:
    server = cluster.bootstrap(1).servers["n1"]
    for lease, seconds, keys in LEASES:
        post(server, "lease/grant", ID=lease, TTL=seconds)
        for key in keys:
            etcdctl(server, "put", f"--lease={lease:x}", key, "value")
    etcdctl(server, "put", "--lease=1", "/app/detached", "value")
    for key in ("/app/detached", "/app/config"):
        etcdctl(server, "put", key, "value")
    return server


def assert_only_long_lease_is_left(restored: Cluster) -> None:
    clients = [restored.client(name) for name in restored.servers]
    eventually(lambda: all(endpoint.status and endpoint.status.leader_id for endpoint in restored.check_endpoints()))
    verify_restored_cluster(clients)
    for client in clients:
        assert [item.key for item in client.get_prefix(b"/app/").entries] == STAYING_KEYS
    assert (clients[0].count_leases(), clients[0].has_lease(LONG_LEASE)) == (1, True)


@pytest.mark.parametrize("has_authentication", [False, True], ids=["open", "authentication"])
@pytest.mark.parametrize("version", soak_except(ALL_VERSIONS, [ETCD_3_6]))
def test_all_members_start_without_the_short_leases_of_a_snapshot(
    tmp_path: Path, version: str, has_authentication: bool
) -> None:
    backup, login = tmp_path / "backup.db", [f"--user=root:{PASSWORD}"] if has_authentication else []
    with contextlib.closing(Cluster(tmp_path / "original", version)) as original:
        server = start_with_leases(original)
        if has_authentication:
            etcdctl(server, "user", "add", f"root:{PASSWORD}")
            etcdctl(server, "auth", "enable")
        etcdctl(server, *login, "snapshot", "save", str(backup))
    content = backup.read_bytes()

    connection = Connection(user="root", password=PASSWORD) if has_authentication else None
    with contextlib.closing(Cluster(tmp_path / "restored", version, connection=connection)) as restored:
        assert restore(restored, 2, snapshot=str(backup))["ended"] == ENDED
        assert_only_long_lease_is_left(restored)
    assert backup.read_bytes() == content
    (member,) = read_history(str(tmp_path / "restored/passing/restore.db.ids")).members.values()
    assert member.url == server.peer_url


@pytest.mark.soak
@pytest.mark.parametrize("version", ALL_VERSIONS)
@pytest.mark.parametrize("alarm", ["NOSPACE", "CORRUPT"])
def test_the_leases_of_surviving_data_end_despite_an_alarm(tmp_path: Path, version: str, alarm: str) -> None:
    with contextlib.closing(Cluster(tmp_path / "original", version)) as original:
        server = start_with_leases(original)
        post(server, "maintenance/alarm", action="ACTIVATE", memberID=7, alarm=alarm)

    with contextlib.closing(Cluster(tmp_path / "restored", version)) as restored:
        assert restore(restored, 1, source="data", backups=str(server.data))["ended"] == ENDED
        assert_only_long_lease_is_left(restored)


@pytest.mark.soak
@pytest.mark.parametrize(
    ("written_by", "restored_by"), [(ETCD_3_4, ETCD_3_6), (ETCD_3_5, ALL_VERSIONS[-1]), (ETCD_3_6, ETCD_3_5)]
)
def test_the_leases_in_a_snapshot_of_another_version_end(tmp_path: Path, written_by: str, restored_by: str) -> None:
    backup = str(tmp_path / "backup.db")
    with contextlib.closing(Cluster(tmp_path / "original", written_by)) as original:
        etcdctl(start_with_leases(original), "snapshot", "save", backup)

    with contextlib.closing(Cluster(tmp_path / "restored", restored_by)) as restored:
        assert restore(restored, 1, source="convert", snapshot=backup)["ended"] == ENDED
        assert_only_long_lease_is_left(restored)


@pytest.mark.soak
@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_more_leases_end_than_etcd_accepts_as_a_backlog(tmp_path: Path, version: str) -> None:
    backup, filled = str(tmp_path / "backup.db"), str(tmp_path / "filled")
    with contextlib.closing(Cluster(tmp_path / "original", version)) as original:
        etcdctl(start_with_leases(original), "snapshot", "save", backup)
    programs = Binaries(str(release(version)))
    programs.restore(backup, filled)
    grants = (encode_message({1: lease, GRANT_FIELD: encode_message({1: 600, 2: lease})}) for lease in MANY_LEASES)
    apply_requests(programs, filled, grants)
    pack_snapshot(filled, backup)

    with contextlib.closing(Cluster(tmp_path / "restored", version)) as restored:
        assert restore(restored, 1, snapshot=backup)["ended"] == {**ENDED, "leases": len(MANY_LEASES) + ENDED["leases"]}
        assert_only_long_lease_is_left(restored)
