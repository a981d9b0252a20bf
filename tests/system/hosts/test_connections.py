# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test joins, moves, restarts and drains of members that cannot open new connections to each other."""

from __future__ import annotations

import contextlib
import re
import typing as t
import urllib.request

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    BAD_SETTINGS,
    Cluster,
    Host,
    KillPoint,
    MakeCluster,
    Writer,
    eventually,
    kill_at,
    restarted,
)

pytestmark = pytest.mark.soak

EXIT_LATER = "75"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
LISTENS = KillPoint("a temporary listener runs", test="pgrep -x quorum-listener")


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(spares=1, etcd_start_timeout=30, etcd_gate_timeout=15)


@contextlib.contextmanager
def packet_rule(host: Host, chain: str, rule: str) -> t.Iterator[None]:
    """Apply a rule of nftables on a host. ``chain`` is the type and the hook of its chain."""
    host.run(f"nft 'add table ip test; add chain ip test rules {{ type {chain}; }}; add rule ip test rules {rule}'")
    try:
        yield
    finally:
        host.run("nft delete table ip test")


def rejecting(host: Host, source: str = "0.0.0.0/0") -> t.ContextManager[None]:
    """Refuse new connections to a host's peer port, as a host without a server does."""
    rule = f"iifname != lo ip saddr {source} tcp dport 2380 tcp flags syn reject with tcp reset"
    return packet_rule(host, "filter hook input priority 0", rule)


def peer_urls(cluster: Cluster) -> list[str]:
    (listed,) = cluster.etcdctl("member list")
    return sorted(url for member in listed["members"] for url in member["peerURLs"])


def test_a_host_whose_firewall_refuses_connections_is_not_added(cluster: Cluster, writer: Writer) -> None:
    before, spare = peer_urls(cluster), cluster.hosts["etcd4"]
    cluster.add("etcd4")
    with rejecting(spare):
        run = cluster.site(fails=True)
    del cluster.members["etcd4"]
    assert sorted(run.failed_on) == ["etcd1", "etcd2", "etcd3"]
    assert f"http://{spare.address}:2380" in run.messages
    assert peer_urls(cluster) == before
    assert not spare.run("pgrep -x quorum-listener", check=False)


def test_a_failed_move_returns_to_the_previous_url_and_an_interrupted_move_is_repeated(
    cluster: Cluster, writer: Writer
) -> None:
    before = peer_urls(cluster)
    assert cluster.site(fails=True, etcd_peer_port=2390, etcd_settings=BAD_SETTINGS).rolled_back
    assert peer_urls(cluster) == before
    cluster.members["etcd2"]["etcd_peer_port"] = 2390
    kill_at(cluster, LISTENS)
    cluster.site()
    assert f"http://{cluster.hosts['etcd2'].address}:2390" in peer_urls(cluster)
    del cluster.members["etcd2"]["etcd_peer_port"]
    cluster.site(etcd_verify_ports=False)
    assert peer_urls(cluster) == before


def test_one_blocked_direction_prevents_restarts_and_drains(cluster: Cluster, writer: Writer) -> None:
    cluster.site()
    first, second = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    before = cluster.servers()
    with rejecting(second, first.address):
        run = cluster.site(fails=True, etcd_settings={"snapshot-count": 20000})
        assert "[peer-unreachable]" in run.output
        assert f"http://{second.address}:2380" in run.output
        assert first.run("etcd-away --wait=3 >&2; echo $?").strip() == EXIT_LATER
        assert restarted(before, cluster.servers()) == []
        # The other member notices the fault once the open connections have ended.
        first.run("systemctl restart etcd")
        cluster.check()
        assert second.run("etcd-away --wait=3 >&2; echo $?").strip() == EXIT_LATER


def test_the_only_member_that_connects_the_others_is_not_stopped(cluster: Cluster, writer: Writer) -> None:
    hub = cluster.leader
    first, second = (cluster.hosts[name] for name in cluster.followers)

    def are_separated() -> bool:
        metrics = [DIRECT.open(f"{cluster.client_url(host.name)}/metrics").read() for host in (first, second)]
        return all(re.search(rb"(?m)^etcd_network_active_peers.* 0$", text) for text in metrics)

    before = cluster.servers()
    with packet_rule(first, "filter hook input priority 0", f"ip saddr {second.address} drop"):
        eventually(are_separated, "the followers have lost their connections")
        run = cluster.site(f"--limit={hub}", fails=True, etcd_settings={"snapshot-count": 25000}, etcd_gate_timeout=3)
    assert first.name in run.messages
    assert second.name in run.messages
    assert restarted(before, cluster.servers()) == []


def test_members_behind_nat_restart_unless_one_of_them_cannot_connect(cluster: Cluster, writer: Writer) -> None:
    first, second = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    gateway = f"{first.address.rpartition('.')[0]}.1"
    with packet_rule(first, "nat hook input priority 100", f"iifname != lo tcp dport 2380 snat to {gateway}"):
        cluster.site("--limit=etcd1", etcd_settings={"snapshot-count": 30000})
        assert gateway in first.run("ss --tcp --numeric state established sport = :2380")
        with packet_rule(
            second, "filter hook output priority 0", f"ip daddr {first.address} tcp dport 2380 tcp flags syn drop"
        ):
            run = cluster.site("--limit=etcd1", fails=True, etcd_settings={"snapshot-count": 40000})
    assert run.rolled_back
    assert "etcd2 cannot connect" in run.messages
