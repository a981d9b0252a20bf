# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fencing reads the data of a real member, and asks real servers."""

from __future__ import annotations

import itertools
import os
import signal
import socket
import subprocess
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import (
    PENDING_RESTORE,
    Answer,
    LocalMember,
    Peer,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id, member_id
from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import address_of
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    FenceRecord,
    ObservedFence,
    ServerAtLeftBehindAddress,
    StoredMember,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import mark_restored
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.fence_record import write_record
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import NEEDS_RUN
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.check import observe_fencing
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.left_behind_addresses import (
    ask_left_behind_addresses,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.probe import build_context, query_peers
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.peer_connection import peer_connection
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, free_port, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import (
    ETCD_3_5,
    ETCD_3_6,
    NEWEST_VERSION,
    OLDEST_VERSION,
    versions_since,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP
from ansible_collections.quorum.etcd.tests.unit.support import peer_pki

Clusters = t.Callable[..., Cluster]
TIMEOUT_SECONDS = 30.0  # only reached if a server hangs


def configure(server: Server, settings: t.Mapping[str, str], peer_url: str = "") -> Server:
    server.peer_url = peer_url or server.peer_url.replace("http:", "https:" if settings else "http:")
    urls = {"ETCD_LISTEN_PEER_URLS": server.peer_url, "ETCD_INITIAL_ADVERTISE_PEER_URLS": server.peer_url}
    server.environment.update({**urls, **peer_pki.as_environment(settings), "ETCD_HEARTBEAT_INTERVAL": "20"})
    server.environment["ETCD_ELECTION_TIMEOUT"] = "200"
    return server


def start_alone(cluster: Cluster, server: Server, token: str = "token") -> None:
    server.start(ETCD_INITIAL_CLUSTER=f"{server.name}={server.peer_url}", ETCD_INITIAL_CLUSTER_TOKEN=token)
    cluster.wait_healthy(server.name)


def ask(url: str, settings: t.Mapping[str, str], seconds: float = TIMEOUT_SECONDS) -> Answer:
    context = build_context(peer_connection(peer_pki.as_environment(settings), str))
    return next(query_peers(LocalMember("1"), [Peer("other", url, is_listed=True)], context, seconds))


def check_member(server: Server, seconds: float = TIMEOUT_SECONDS) -> ObservedFence:
    places = str(server.data), str(server.data / "member" / "wal")
    return observe_fencing("test", *places, server.environment, str, is_strict=True, is_running=False, seconds=seconds)


@pytest.mark.parametrize(
    ("version", "kind"), list(zip(itertools.cycle([*versions_since(ETCD_3_6), ETCD_3_5]), peer_pki.KINDS))
)
def test_a_member_recognizes_its_successor(
    clusters: Clusters, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: str, kind: str
) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)
    ca, cluster = peer_pki.PeerCa(tmp_path, "ca", kind), clusters(version)
    lost, successor = (configure(cluster.add_server(name), ca.issue(name)) for name in ("lost", "successor"))
    assert check_member(lost) == ObservedFence(), "a member without data starts"
    start_alone(cluster, lost)
    cluster.client("lost").member_add([successor.peer_url], learner=True)
    lost.stop()
    assert check_member(lost) == ObservedFence(), "silence stops nobody"

    old_id = cluster_id([member_id([lost.peer_url], "token")])
    token = lineage.choose_token("new", [[successor.peer_url]], old_id, is_fenced=True, is_first_failover=True)
    start_alone(cluster, successor, token)
    assert cluster.client("successor").status().cluster_id in check_member(lost).stop

    lost.environment["ETCD_PEER_TRUSTED_CA_FILE"] = str(tmp_path / "missing")
    assert len(check_member(lost).problems) == 1


@pytest.mark.parametrize("version", [OLDEST_VERSION, NEWEST_VERSION])
def test_a_left_behind_member_is_asked_at_its_recorded_ip_address(
    clusters: Clusters, tmp_path: Path, version: str
) -> None:
    ca, cluster = peer_pki.PeerCa(tmp_path, "ca"), clusters(version)
    lost = configure(cluster.add_server("lost"), ca.issue("lost"))
    address, environment = address_of(lost.peer_url), peer_pki.as_environment(ca.issue("survivor"))
    record = FenceRecord({"lost": "https://lost.invalid:2380"}, resolved={"lost.invalid:2380": (address,)})
    assert ask_left_behind_addresses(record, (), environment, str, TIMEOUT_SECONDS) == ()

    start_alone(cluster, lost)
    has_quorum = None if version.startswith("3.4.") else True
    expected = ServerAtLeftBehindAddress(address, cluster.client("lost").status().cluster_id, has_quorum=has_quorum)
    assert ask_left_behind_addresses(record, (), environment, str, TIMEOUT_SECONDS) == (expected,)
    stored = [StoredMember("lost", lost.peer_url)]
    assert ask_left_behind_addresses(FenceRecord(), (), environment, str, TIMEOUT_SECONDS, stored) == (expected,)


def test_a_stopped_member_sees_that_its_own_cluster_serves(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(3)
    stopped, *others = cluster.servers.values()
    stopped.stop()
    names = {server.name for server in others}
    eventually(lambda: set(check_member(stopped).serving_peers) == names)
    assert not check_member(stopped).related_ids


def test_a_successor_without_a_certificate_does_not_stop_a_member_with_tls(
    clusters: Clusters, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)
    cluster = clusters(ETCD_3_6)
    secure = configure(cluster.add_server("secure"), peer_pki.PeerCa(tmp_path, "ca").issue("secure"))
    plain = configure(cluster.add_server("plain"), {})
    old_id = cluster_id([member_id([secure.peer_url], "token")])
    start_alone(cluster, secure)
    start_alone(
        cluster, plain, lineage.choose_token("new", [[plain.peer_url]], old_id, is_fenced=True, is_first_failover=True)
    )
    secure.stop()
    write_record(str(secure.data), FenceRecord({"plain": plain.peer_url}))
    observed = check_member(secure)
    assert (observed.stop, observed.doubt, len(observed.problems)) == ("", "", 1)


def test_a_server_that_does_not_accept_the_member_is_not_silence(clusters: Clusters, tmp_path: Path) -> None:
    ca, other, cluster = peer_pki.PeerCa(tmp_path, "ca"), peer_pki.PeerCa(tmp_path, "other"), clusters(ETCD_3_6)
    # To a host whose clock is behind, a valid certificate looks like this.
    secure = configure(cluster.add_server("secure"), ca.issue("secure", validity=peer_pki.NOT_YET_VALID))
    plain = configure(cluster.add_server("plain"), {})
    for server in (secure, plain):
        start_alone(cluster, server)
    answer = ask(secure.peer_url, ca.issue("valid"))
    assert (answer.rejection, answer.has_served, answer.has_quorum) == ("", True, True)
    assert "is not trusted" in ask(secure.peer_url, other.issue("other")).rejection
    assert "rejects" in ask(secure.peer_url, ca.issue("expired", validity=peer_pki.EXPIRED)).rejection
    assert "rejects" in ask(secure.peer_url, ca.issue("moved", address="192.0.2.1")).rejection
    assert "requires TLS" in ask(secure.peer_url.replace("https:", "http:"), {}).rejection
    assert "does not use TLS" in ask(plain.peer_url.replace("http:", "https:"), ca.issue("valid")).rejection
    assert "does not answer like" in ask(plain.client_url, {}).rejection


def test_a_restored_member_without_quorum_has_not_served(clusters: Clusters, tmp_path: Path) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    tools, snapshot = release(cluster.version), tmp_path / "snapshot.db"
    subprocess.run([tools / "etcdctl", f"--endpoints={cluster.endpoints[0]}", "snapshot", "save", snapshot], check=True)
    server = cluster.add_server("restored")
    members = f"restored={server.peer_url},absent=http://127.0.0.1:{free_port()}"
    options = [f"--initial-cluster={members}", f"--initial-advertise-peer-urls={server.peer_url}", "--name=restored"]
    subprocess.run(
        [tools / "etcdutl", "snapshot", "restore", snapshot, f"--data-dir={server.data}", *options], check=True
    )
    server.start()
    answer = eventually(lambda: [found for found in [ask(server.peer_url, {}, seconds=1)] if found.cluster_id])[0]
    assert (answer.has_served, answer.has_quorum) == (False, False)


@pytest.mark.parametrize("version", versions_since(ETCD_3_5))
def test_a_restore_is_pending_until_its_first_quorum(clusters: Clusters, tmp_path: Path, version: str) -> None:
    cluster = clusters(version).bootstrap(1)
    tools, snapshot = release(version), tmp_path / "snapshot.db"
    subprocess.run([tools / "etcdctl", f"--endpoints={cluster.endpoints[0]}", "snapshot", "save", snapshot], check=True)
    first, second, late = servers = [configure(cluster.add_server(name), {}) for name in ("first", "second", "late")]
    members = ",".join(f"{server.name}={server.peer_url}" for server in servers)
    for server in servers:
        options = [f"--initial-advertise-peer-urls={server.peer_url}", f"--name={server.name}"]
        command = [str(tools / "etcdutl"), "snapshot", "restore", str(snapshot), f"--data-dir={server.data}"]
        subprocess.run([*command, f"--initial-cluster={members}", *options], check=True)
        mark_restored(str(server.data), [NEEDS_RUN])
    assert check_member(first).doubt == PENDING_RESTORE

    first.start()
    second.start()
    cluster.wait_healthy("first", "second")
    assert not check_member(late).doubt, "the other members show that the cluster has served"
    first.stop()
    second.stop()
    assert (check_member(first).doubt, check_member(late).doubt) == ("", PENDING_RESTORE)


@pytest.mark.parametrize("version", versions_since(ETCD_3_5))
def test_a_recent_write_lets_a_voter_start_despite_a_stranger(clusters: Clusters, version: str) -> None:
    cluster = clusters(version).bootstrap(3)
    rebooting, running, dead = cluster.servers.values()

    def date_data_back() -> None:
        for path in rebooting.data.rglob("*"):
            os.utime(path, (0, 0))

    dead.stop()
    start_alone(cluster, configure(cluster.add_server("stranger"), {}, dead.peer_url))
    cluster.wait_healthy(rebooting.name, running.name)
    date_data_back()
    cluster.client(running.name).alarms()  # the heartbeat of an idle cluster
    assert any(path.stat().st_mtime for path in rebooting.data.rglob("*.wal"))
    rebooting.signal(signal.SIGKILL)
    rebooting.stop()
    eventually(lambda: not check_member(rebooting, seconds=2).doubt)
    date_data_back()
    eventually(lambda: "unknown cluster" in check_member(rebooting, seconds=2).doubt)


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_proxy_without_its_container_is_silence(scheme: str) -> None:
    def close_connections() -> None:
        for _connection in range(2):
            listener.accept()[0].close()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=close_connections, daemon=True).start()
        answer = ask(f"{scheme}://127.0.0.1:{listener.getsockname()[1]}", {})
    assert answer == Answer(answer.peer)


def test_a_name_server_that_hangs_does_not_extend_the_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    is_over, has_answered = threading.Event(), threading.Event()

    def hang(*_arguments: object) -> None:
        is_over.wait(TIMEOUT_SECONDS)
        has_answered.set()
        raise socket.gaierror

    monkeypatch.setattr(socket, "getaddrinfo", hang)
    assert not ask("http://ams1.invalid:2380", {}, seconds=0.1).cluster_id
    assert not has_answered.is_set()
    is_over.set()
    assert ask("http://ams1.invalid:2380", {}).is_unresolved
