# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the playbooks as an ordinary user who has forgotten ``--become``."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import VERSION, Cluster, MakeCluster, Run

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    cluster = make_cluster(members=1, spares=1, rolled_out=False, etcd_tls=True)
    cluster.log_in_as("admin")
    return cluster


@pytest.fixture(scope="module")
def running(cluster: Cluster) -> Cluster:
    cluster.site()
    cluster.play("quorum.etcd.backup")
    return cluster


def assert_asks_for_become(run: Run) -> None:
    assert run.failures
    assert all("--become" in failure.result["msg"] for failure in run.failures)
    assert run.changes == []
    assert "does NOT serve" not in run.output
    assert "etcd_restore=" not in run.output


@pytest.mark.parametrize("options", [(), ("--check",), ("--tags=install",)])
def test_a_new_cluster(cluster: Cluster, options: tuple[str, ...]) -> None:
    assert_asks_for_become(cluster.site(*options, fails=True, ansible_become=False))


@pytest.mark.parametrize(
    ("group", "variables"),
    [
        ("dns", {"etcd_bootstrap": "dns", "etcd_dns_domain": "etcd.test"}),
        ("etcd_discovery", {"etcd_bootstrap": "discovery"}),
    ],
)
def test_the_host_of_a_service(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, group: str, variables: dict[str, str]
) -> None:
    host = {"ansible_host": cluster.hosts["etcd2"].address, "ansible_become": False}
    monkeypatch.setitem(cluster.inventory, group, {"hosts": {"service1": host}, "vars": dict(cluster.variables)})
    monkeypatch.setitem(cluster.inventory["etcd"], "vars", {**cluster.variables, **variables})
    run = cluster.site(fails=True)
    assert_asks_for_become(run)
    assert set(run.failed_on) == {"service1"}
    assert "...ignoring" not in run.output, "the refusal is shown once"


@pytest.mark.parametrize("dns_becomes_root", [False, True])
def test_members_with_dns(cluster: Cluster, monkeypatch: pytest.MonkeyPatch, dns_becomes_root: bool) -> None:
    host = {"ansible_host": cluster.hosts["etcd2"].address, "ansible_become": dns_becomes_root}
    monkeypatch.setitem(cluster.inventory, "dns", {"hosts": {"service1": host}})
    monkeypatch.setitem(cluster.variables, "ansible_become", False)
    assert_asks_for_become(cluster.site(fails=True, etcd_bootstrap="dns", etcd_dns_domain="etcd.test"))


@pytest.mark.parametrize("options", [(), ("--check",)])
def test_the_role_proxy(cluster: Cluster, options: tuple[str, ...]) -> None:
    variables = {
        "ansible_become": False,
        "proxy_endpoints": [f"http://{cluster.hosts['etcd2'].address}:2379"],
        "proxy_release_sources": cluster.variables["etcd_release_sources"],
        "proxy_version": VERSION,
    }
    play = {"hosts": "etcd", "gather_facts": False, "roles": ["quorum.etcd.proxy"], "vars": variables}
    run = cluster.play([play], *options, fails=True)
    assert "--become" in run.messages
    assert " dest" not in run.output
    assert cluster.host("etcd1").run("find /opt -name etcd") == ""


PLAYBOOKS: dict[str, dict[str, t.Any]] = {
    "adopt": {},
    "backup": {},
    "defragment": {},
    "destroy": {"etcd_destroy": "etcd"},
    "failover": {"etcd_failover_to": "second"},
    "history": {},
    "reboot": {"etcd_reboot": "all"},
    "restore": {"etcd_restore": "latest"},
    "site": {},
    "stop": {"etcd_stop": True},
    "switchover": {"etcd_switchover_to": "second"},
    "unadopt": {},
    "usage": {},
}


@pytest.mark.parametrize("name", PLAYBOOKS)
def test_a_running_cluster(running: Cluster, name: str) -> None:
    servers = running.servers()
    assert_asks_for_become(running.play(f"quorum.etcd.{name}", fails=True, ansible_become=False, **PLAYBOOKS[name]))
    assert running.servers() == servers


def test_the_status_shows_what_it_can(running: Cluster) -> None:
    output = running.play("quorum.etcd.status", ansible_become=False).output
    assert "quorum unknown" in output
    assert "--become" in output
