# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test upgrades between minor versions, judged by etcd's own check and by whether the next version starts."""

from __future__ import annotations

import contextlib
import re
import subprocess
import typing as t
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedData
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.tests.integration.server_site import Site
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_5, ETCD_3_6, ETCD_3_7

OLD, MIDDLE, NEW = ETCD_3_5, ETCD_3_6, ETCD_3_7

Clusters = t.Callable[..., Cluster]


def etcdutl_is_content(server: Server) -> bool:
    """Return whether ``etcdutl check v2store`` finds custom v2 content. The server must be stopped."""
    program = str(release(OLD) / "etcdutl")
    done = subprocess.run(
        [program, "check", "v2store", "--data-dir", str(server.data)], capture_output=True, text=True, check=False
    )
    found = "custom" in done.stderr
    assert done.returncode == (1 if found else 0), done.stderr
    return found


def v2(server: Server, method: str, key: str) -> None:
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    url = f"{server.client_url}/v2/keys/{key}"
    with urllib.request.urlopen(
        urllib.request.Request(url, data=b"value=1" if method == "PUT" else None, method=method, headers=form),
        timeout=5,
    ) as answer:
        assert answer.status < 300


def observe(server: Server) -> ObservedData:
    return _datadir.observe(str(server.data), v2_requests=True)


def write(client: Client, count: int) -> None:
    for number in range(count):
        client.put(b"key", str(number).encode())


def test_v2_data_is_found_if_etcd_finds_it(clusters: Clusters) -> None:
    """With the v2 API enabled, every health check leaves a v2 request in the WAL, which etcd 3.6 also rejects."""
    cluster = clusters(OLD).bootstrap(1, ETCD_ENABLE_V2="true", ETCD_SNAPSHOT_COUNT="20")
    (server,) = cluster.servers.values()
    client = cluster.client()

    def agreed() -> bool:
        observed = observe(server)
        assert observed.problem == ""
        server.stop()
        found = observed.v2_reads or observed.v2_writes or observed.v2_keys
        assert etcdutl_is_content(server) is found
        server.start()
        cluster.wait_healthy()
        return found

    def snapshot() -> None:
        before = observe(server).snapshot_index or 0
        write(client, 60)
        eventually(lambda: (observe(server).snapshot_index or 0) > before + 30, why="no snapshot")

    assert agreed()
    v2(server, "PUT", "foo")
    snapshot()
    assert agreed()
    assert observe(server).v2_keys
    v2(server, "DELETE", "foo")
    v2(server, "PUT", "_etcd/registry/token/_config/size")
    server.environment["ETCD_ENABLE_V2"] = "false"
    assert agreed()
    snapshot()
    assert not agreed()


@pytest.mark.parametrize("content", [True, False])
def test_the_next_version_starts_only_without_v2_data(clusters: Clusters, *, content: bool) -> None:
    cluster = clusters(OLD).bootstrap(1, ETCD_ENABLE_V2=str(content).lower())
    (server,) = cluster.servers.values()
    server.stop()
    assert observe(server).v2_reads is content
    server.version = MIDDLE
    server.environment.pop("ETCD_ENABLE_V2")
    server.start()
    if content:
        assert server.wait_for_exit() != 0
    else:
        cluster.wait_healthy()


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(tmp_path, 1)
    try:
        yield made
    finally:
        made.close()


@pytest.fixture
def client(site: Site) -> t.Iterator[Client]:
    with contextlib.closing(connect(site.client_urls["n1"], Connection())) as made:
        yield made


def test_a_wal_of_3_5_gets_a_raft_snapshot_of_3_6_before_3_7(site: Site, client: Client) -> None:
    """Before 3.7.4, etcd 3.7 panics on the v2 requests with which members of 3.5 publish themselves."""
    site.version = OLD
    site.bootstrap()
    site.version = MIDDLE
    assert site.server("n1").ok["changed"]
    eventually(lambda: client.versions().cluster == "3.6.0")
    observed = _datadir.observe(str(site.file("n1", "data")), v2_requests=True)
    assert observed.snapshot_index is None
    assert observed.v2_index

    site.version = NEW
    done = site.server("n1", snapshot_index=observed.v2_index).ok
    assert [action for action in done["actions"] if "snapshot" in action]
    assert client.versions().server == NEW
    observed = _datadir.observe(str(site.file("n1", "data")), v2_requests=True)
    assert observed.v2_index == 0


def test_an_upgrade_from_3_4_needs_a_raft_snapshot_before_3_6(site: Site, client: Client) -> None:
    """Each health check leaves a request in the WAL on which 3.6 panics, until a raft snapshot of 3.5 covers it."""
    site.version, site.settings = ETCD_3_4, {"ETCD_LOGGER": "zap"}
    site.bootstrap()
    site.version = OLD
    assert site.server("n1").ok["changed"]
    observed = _datadir.observe(str(site.file("n1", "data")), v2_requests=True)
    assert (observed.problem, observed.v2_reads, observed.v2_writes, observed.v2_keys) == ("", True, False, False)
    site.version = MIDDLE
    failed = site.server("n1").failure
    assert "detected disallowed v2 WAL" in str(failed["log"])
    assert failed["rolled_back"] is True
    assert site.server("n1", snapshot_index=observed.v2_index).ok["changed"]
    assert client.versions().server == MIDDLE


def test_a_downgrade_must_be_enabled_and_can_be_upgraded_again(site: Site, client: Client) -> None:
    site.version = NEW
    site.bootstrap()
    eventually(lambda: client.versions().cluster == "3.7.0")

    site.version = MIDDLE
    refused = site.server("n1").failure
    assert re.search(r"invalid downgrade|version .+3\.7\.0.+ is not supported", str(refused["log"]))
    assert refused["rolled_back"] is True
    assert client.versions().server == NEW
    done = site.server("n1", downgrade="3.6", gate_timeout=30).ok
    assert "enable the downgrade to 3.6" in done["actions"]
    assert client.versions().server == MIDDLE
    eventually(lambda: client.status().downgrade == "", why="etcd does not end the downgrade")

    site.version = NEW
    assert site.server("n1").ok["changed"]
    eventually(lambda: client.versions().cluster == "3.7.0")
