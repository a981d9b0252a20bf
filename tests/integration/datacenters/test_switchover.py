# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test switchovers between the voters and the learners of a real cluster, with interruptions at every step."""

from __future__ import annotations

import collections
import contextlib
import itertools
import threading
import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient, request_from_any
from ansible_collections.quorum.etcd.plugins.module_utils._cluster import switchover
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import KEY, Lock
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.switchover import Switchover
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ClientError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import map_in_parallel
from ansible_collections.quorum.etcd.tests.integration.link import Side
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6, versions_since

Clusters = t.Callable[..., Cluster]


class Killed(Exception):
    """The run ended before its next change."""


def two_sides(
    clusters: Clusters, version: str, size: int, place: t.Callable[[Server], None] = lambda _server: None
) -> tuple[Cluster, dict[str, str], dict[str, str]]:
    """Start a cluster, and return it with the IDs of its voters (``n1``…) and learners (``b1``…), by name.

    ``place`` is called for each server before the server starts.
    """
    cluster = clusters(version)
    add_server = cluster.add_server

    def add_placed(name: str, **options: t.Any) -> Server:
        server = add_server(name, **options)
        place(server)
        return server

    cluster.add_server = add_placed  # type: ignore[method-assign]
    cluster.bootstrap(size, ETCD_MAX_LEARNERS="8")
    leaving = {name: cluster.client(name).status().member_id for name in cluster.servers}
    coming = {}
    for number in range(1, size + 1):
        server = cluster.add_server(f"b{number}")
        server.environment["ETCD_MAX_LEARNERS"] = "8"
        coming[server.name] = join(cluster, server, "n1")
    return cluster, leaving, coming


def join(cluster: Cluster, server: Server, voter: str) -> str:
    """Add a new server as a learner, start it, and return its member ID."""

    def add() -> Member | None:
        try:
            return cluster.client(voter).member_add([server.peer_url], learner=True)
        except ClientError:  # etcd rejects changes for five seconds after a start
            return None

    member = t.cast("Member", eventually(add))
    listed = ",".join(f"{one.name or server.name}={one.peer_urls[0]}" for one in cluster.client(voter).members())
    server.start(ETCD_INITIAL_CLUSTER=listed, ETCD_INITIAL_CLUSTER_STATE="existing")
    cluster.wait_healthy(server.name)  # a starting member needs an unchanged member list
    return member.id


def change_sides(
    cluster: Cluster, coming: t.Iterable[str], leaving: t.Iterable[str], *, most: int = 99, **options: t.Any
) -> list[str]:
    """Run a switchover, and return its changes.

    :raises Killed: the switchover needed more than ``most`` changes.
    """
    with contextlib.closing(
        ClusterClient(cluster.endpoints, lambda url: connect(url, cluster.connection))
    ) as cluster_client:
        made = Switchover(
            cluster_client,
            tuple(coming),
            tuple(leaving),
            lock=Lock("a test", time.monotonic),
        )
        apply, accepted = made._apply, list[t.Any]()

        def count(*arguments: t.Any) -> None:
            if len(accepted) == most:
                raise Killed
            apply(*arguments)
            accepted.append(arguments)

        made._apply = count  # type: ignore[method-assign, assignment]
        return made.run(**{"timeout": 60, **options})


class Writer:
    """A client that writes to any member during the ``with`` block, and then checks that no write was lost."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._write)
        self.acknowledged: list[bytes] = []

    def __enter__(self) -> Writer:  # noqa: PYI034 - Python 3.11 has Self
        self._thread.start()
        return self

    def __exit__(self, kind: object, *_error: object) -> None:
        self._ended.set()
        self._thread.join()
        if kind is None:
            clients = [self._cluster.client(name) for name in self._cluster.servers]
            found = {
                entry.key for entry in request_from_any(clients, lambda client: client.get_prefix(b"/number/")).entries
            }
            assert self.acknowledged
            assert not set(self.acknowledged) - found

    def goes_on(self) -> None:
        """Wait for the next acknowledged write."""
        before = len(self.acknowledged)
        eventually(lambda: len(self.acknowledged) > before, why="no writes")

    def _write(self) -> None:
        clients = collections.deque(self._cluster.client(name) for name in self._cluster.servers)
        for number in itertools.count():
            if self._ended.wait(0.01):
                break
            key = f"/number/{number:06}".encode()
            try:
                clients[0].put(key, b"x", timeout=1)
            except ClientError:
                clients.rotate(-1)
            else:
                self.acknowledged.append(key)


@pytest.mark.parametrize("version", versions_since(ETCD_3_6))
def test_a_cluster_changes_sides_while_it_serves(clusters: Clusters, version: str) -> None:
    cluster, leaving, coming = two_sides(clusters, version, 3)
    before = cluster.client().status().cluster_id
    with Writer(cluster) as writer:
        assert change_sides(cluster, coming.values(), leaving.values(), dry=True) == ["promote b1"]
        made = change_sides(cluster, coming.values(), leaving.values())
        assert [change.split()[0] for change in made] == [*["promote"] * 3, "remove", "remove", "b1", "remove"]
        assert cluster.client("b1").get(KEY) is None, "others need not wait for the lock"
        writer.goes_on()
    client = cluster.client("b1")
    assert {member.id for member in client.members()} == set(coming.values())
    assert client.status().cluster_id == before
    for name in leaving:
        assert cluster.servers[name].wait_for_exit() == 0
    assert change_sides(cluster, coming.values(), leaving.values()) == []


def test_each_step_survives_a_kill_and_a_cut_link(clusters: Clusters, monkeypatch: pytest.MonkeyPatch) -> None:
    """The cluster switches over and back. While the link is cut, only the data center with a majority serves."""
    monkeypatch.setattr(switchover, "MIN_CONNECTED_SECONDS", 0.0)  # the link was cut just before
    link = threading.Event()
    link.set()
    with contextlib.closing(Side(link)) as fra, contextlib.closing(Side(link)) as ams:
        cluster, leaving, coming = two_sides(
            clusters, ETCD_3_6, 3, lambda server: (fra if server.name.startswith("n") else ams).add(server)
        )
        with Writer(cluster) as writer:
            for _way in ("there", "back"):
                serving = [who_serves_alone(cluster, link, leaving, coming)]
                for _change in range(7):
                    with contextlib.suppress(Killed):
                        change_sides(cluster, coming.values(), leaving.values(), most=1)
                    serving.append(who_serves_alone(cluster, link, leaving, coming))
                    writer.goes_on()
                assert serving == [leaving, leaving, leaving, None, coming, coming, coming, coming]
                assert change_sides(cluster, coming.values(), leaving.values()) == []
                for name in leaving:
                    assert cluster.servers[name].wait_for_exit() == 0
                    cluster.servers[name].wipe()
                    leaving[name] = join(cluster, cluster.servers[name], next(iter(coming)))
                leaving, coming = coming, leaving


def who_serves_alone(cluster: Cluster, link: threading.Event, *sides: dict[str, str]) -> dict[str, str] | None:
    """Cut the link until the side with a majority of the voters serves by itself, and return that side."""
    members = request_from_any([cluster.client(name) for name in cluster.servers], Client.members)
    voters = {member.id for member in members if not member.is_learner}
    able = next((side for side in sides if len(voters.intersection(side.values())) > len(voters) // 2), None)

    def accepts_writes(name: str) -> bool:
        with contextlib.suppress(ClientError):
            return cluster.client(name).put(b"/alone", b"", timeout=1) > 0
        return False

    link.clear()
    if able is not None:
        eventually(lambda: any(map_in_parallel(accepts_writes, able or ())))
    assert not any(map_in_parallel(accepts_writes, [name for side in sides if side is not able for name in side]))
    link.set()
    return able


def test_a_switchover_is_refused_while_a_standby_member_is_down(clusters: Clusters) -> None:
    cluster, leaving, coming = two_sides(clusters, ETCD_3_6, 1)
    cluster.servers["b1"].stop()
    with pytest.raises(Refused, match="b1"):
        change_sides(cluster, coming.values(), leaving.values(), timeout=0)
    assert sum(member.is_learner for member in cluster.client().members()) == 1
