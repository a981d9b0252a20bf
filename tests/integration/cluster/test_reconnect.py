# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test reconnecting real clusters in which no member can reach its peers."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.reconnect import reconnect
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, free_port, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS

KEYS = [b"key%d" % number for number in range(40)]


def log_end(server: Server) -> tuple[int, int]:
    data = _datadir.observe(str(server.data), last_index=True)
    return data.last_term, data.last_index or 0


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_all_members_have_new_peer_ports(clusters: t.Callable[..., Cluster], version: str) -> None:
    # With raft snapshots, the log no longer has the first entries.
    cluster = clusters(version).bootstrap(3, ETCD_SNAPSHOT_COUNT="20")
    ids = {name: cluster.client(name).status().member_id for name in cluster.servers}
    leader = cluster.leader()
    follower = next(server for server in cluster.servers.values() if server is not leader)
    for number, key in enumerate(KEYS):
        if number == len(KEYS) // 2:
            follower.kill()
        cluster.client(leader.name).put(key, b"value")
    for server in cluster.servers.values():
        server.kill()
        server.peer_url = f"http://127.0.0.1:{free_port()}"
        server.environment.update(
            ETCD_LISTEN_PEER_URLS=server.peer_url, ETCD_INITIAL_ADVERTISE_PEER_URLS=server.peer_url
        )
    newest = max(cluster.servers.values(), key=log_end)
    assert newest is not follower
    # Simulate the file that a server leaves if it is killed while it writes a raft snapshot.
    term, index = log_end(newest)
    (newest.data / "member" / "snap" / f"{term:016x}-{index:016x}.snap").touch()
    others = [server for server in cluster.servers.values() if server is not newest]
    for server in others:
        server.start()

    present = {ids[server.name]: (server.peer_url,) for server in cluster.servers.values()}
    clients = [cluster.client(server.name) for server in others]
    programs = Binaries(str(release(version)))
    actions = reconnect(programs, newest.environment, None, present, clients, 120.0)

    assert len(actions) == 3
    newest.start()
    cluster.wait_healthy()
    assert {member.id: member.peer_urls for member in cluster.client(newest.name).members()} == present
    for name in cluster.servers:
        assert [key for key in KEYS if cluster.client(name).get(key) is None] == []
