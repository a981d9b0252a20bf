# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run which takes access away also ends the watches that are open, and leaves other clients alone."""

from __future__ import annotations

import contextlib
import itertools
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    Cluster,
    KillPoint,
    MakeCluster,
    Run,
    eventually,
    kill_at,
    restarted,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, ETCD_3_7
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

PASSWORD = "rather-secret-7193"
READER = {"password": PASSWORD, "read": ["/app/*"]}
ABSENT = {"state": "absent"}
_NUMBERS = itertools.count()


@pytest.fixture(scope="module", params=soak_except([ETCD_3_5, ETCD_3_6, ETCD_3_7], [ETCD_3_6]))
def cluster(make_cluster: MakeCluster, request: pytest.FixtureRequest) -> Cluster:
    made = make_cluster(rolled_out=False, etcd_version=request.param, etcd_tls=True, etcd_settings={"bcrypt-cost": 4})
    made.variables.update(etcd_auth=True, etcd_auth_password=PASSWORD, etcd_users={"leaves": READER, "stays": READER})
    assert "server-restart" not in list_codes(made.site(), "changes"), "a new cluster has no watches to end"
    return made


def list_codes(run: Run, key: str) -> list[str]:
    """Return the codes of the ``changes`` or ``findings`` in all plans of a run."""
    return [each["code"] for result in run.results if result.action == "plan" for each in result.result.get(key, ())]


def write_value(cluster: Cluster) -> str:
    """Write a value that was never written before, and return it."""
    value = f"value-{next(_NUMBERS)}-end"
    cluster.etcdctl(f"put /app/key {value}")
    return value


def list_receivers(cluster: Cluster, user: str, value: str) -> list[str]:
    """Return the members through which a user's watches have received a value."""
    return [name for name in cluster.members if value in cluster.host(name).run(f"cat /root/{user}.watch", check=False)]


@contextlib.contextmanager
def watching(cluster: Cluster, user: str) -> t.Iterator[None]:
    """Hold a watch with etcdctl at each member. Like an application, the client starts again if its watch fails."""
    watch = f"etcdctl --user={user}:{PASSWORD} watch --prefix /app/"
    properties = f"-p StandardOutput=append:/root/{user}.watch -p Restart=always -p RestartSec=1 -p StartLimitBurst=0"
    hosts = list(map(cluster.host, cluster.members))
    for host in hosts:
        host.run(f"systemd-run --collect --unit=watch-{user} {properties} {watch}")
    try:
        wait_until_receiving(cluster, user)
        yield
    finally:
        for host in hosts:
            host.run(f"systemctl stop watch-{user}", check=False)


def wait_until_receiving(cluster: Cluster, user: str) -> str:
    """Write values until all watches of a user have received a value, and return that value."""

    def write_and_check() -> str:
        value = write_value(cluster)
        return value if list_receivers(cluster, user, value) == list(cluster.members) else ""

    return eventually(write_and_check, f"the watches of {user} receive values")


def test_a_removed_user_receives_nothing_after_the_run(cluster: Cluster) -> None:
    before = cluster.servers()
    with watching(cluster, "leaves"), watching(cluster, "stays"):
        cluster.variables["etcd_users"]["leaves"] = ABSENT
        assert "server-restart" in list_codes(cluster.site("--check"), "changes")
        run = cluster.site()
        first_value = write_value(cluster)
        last_value = wait_until_receiving(cluster, "stays")
        assert not list_receivers(cluster, "leaves", first_value)
        assert not list_receivers(cluster, "leaves", last_value)
    assert len(restarted(before, cluster.servers())) == 3
    assert "watches-open" not in list_codes(run, "findings")
    again = cluster.site()
    assert not again.changes
    assert [len(again.remote_tasks(host)) for host in cluster.members] == [1, 1, 1]


@pytest.mark.soak
def test_the_next_run_ends_the_watches_after_an_interruption(cluster: Cluster) -> None:
    users = cluster.variables["etcd_users"]
    users["leaves"] = READER
    cluster.site()
    with watching(cluster, "leaves"):
        users["leaves"] = ABSENT
        kill_at(cluster, KillPoint("the user is removed", text="Mark the members after read access is reduced"))
        value = write_value(cluster)
        eventually(lambda: list_receivers(cluster, "leaves", value), "a watch has outlasted the removal")
        assert "user-remove" not in list_codes(cluster.site(), "changes")
        value = write_value(cluster)
        assert not list_receivers(cluster, "leaves", value)


@pytest.mark.soak
def test_a_watch_with_the_previous_password_ends(cluster: Cluster) -> None:
    users = cluster.variables["etcd_users"]
    users["leaves"] = READER
    cluster.site()
    with watching(cluster, "leaves"), watching(cluster, "stays"):
        users["leaves"] = {**READER, "password": "newly-secret-5520"}
        cluster.site()
        assert not list_receivers(cluster, "leaves", wait_until_receiving(cluster, "stays"))
    assert not cluster.site().changes
    users["leaves"] = ABSENT
    cluster.site()


def site_with_unread_users(cluster: Cluster, **options: t.Any) -> Run:
    """Run ``site`` while the first member, which reads the users, is down and lacks its certificates."""
    cluster.host("etcd1").run("systemctl stop etcd && rm -r /etc/etcd/tls")
    run = cluster.site(**options)
    assert "user-set" in list_codes(run, "changes"), "the plan has read the users"
    return run


@pytest.mark.soak
def test_unread_users_only_cause_restarts_if_access_is_reduced(cluster: Cluster) -> None:
    users = cluster.variables["etcd_users"]
    users["leaves"] = READER
    before = cluster.servers()
    site_with_unread_users(cluster)
    assert restarted(before, cluster.servers()) == ["etcd1"]
    assert not cluster.site().changes

    with watching(cluster, "leaves"):
        users["leaves"] = {**READER, "password": "newly-secret-5520"}
        before = cluster.servers()
        site_with_unread_users(cluster)
        assert len(restarted(before, cluster.servers())) == 3
        assert not list_receivers(cluster, "leaves", write_value(cluster))
    users["leaves"] = ABSENT
    cluster.site()


@pytest.mark.soak
def test_a_failed_task_that_has_reduced_no_access_causes_no_restart(cluster: Cluster) -> None:
    before = cluster.servers()
    users = {**cluster.variables["etcd_users"], "new": {"password": "longer than bcrypt allows " * 3}}
    site_with_unread_users(cluster, fails=True, etcd_users=users)
    assert not cluster.site().changes
    assert restarted(before, cluster.servers()) == ["etcd1"]


@pytest.mark.soak
def test_a_member_outside_the_limit_restarts_in_the_next_run(cluster: Cluster) -> None:
    with watching(cluster, "stays"):
        cluster.variables["etcd_users"]["stays"] = {**READER, "read": ["/other/*"]}
        cluster.site("--limit=etcd1,etcd2")
        value = write_value(cluster)
        assert eventually(lambda: list_receivers(cluster, "stays", value), "a watch is open") == ["etcd3"]

        status = cluster.play("quorum.etcd.status", etcd_users={})
        (report,) = next(result.result["clusters"] for result in status.results if result.action == "status")
        assert [found["subject"] for found in report["findings"] if found["code"] == "watches-open"] == ["etcd3"]
        assert report["unlisted_users"] == ["stays"]

        before = cluster.servers()
        cluster.site()
        assert restarted(before, cluster.servers()) == ["etcd3"]
        assert not list_receivers(cluster, "stays", write_value(cluster))


@pytest.mark.soak
def test_a_single_member_restarts_once(make_cluster: MakeCluster) -> None:
    single = make_cluster(members=1, etcd_tls=True)
    single.variables.update(etcd_auth=True, etcd_auth_password=PASSWORD)
    before = single.servers()
    assert "watches-open" not in list_codes(single.site(), "findings")
    assert restarted(before, single.servers()) == ["etcd1"]
    assert not single.site().changes
