# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test a cluster that has authentication from its first run: users, rolling restarts and a password change.

TLS is enabled by default.
"""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Run, Writer, restarted

PASSWORD, NEW_PASSWORD, APP_PASSWORD = "rather-secret-7193", "newly-secret-5520", "app-secret-2048"
# Tokens expire after a second, so most requests meet an expired token.
SETTINGS = {"bcrypt-cost": 4, "auth-token": "simple", "auth-token-ttl": 1}
CHANGED = {**SETTINGS, "snapshot-count": 20000}
USERS: dict[str, dict[str, t.Any]] = {
    "app": {"password": APP_PASSWORD, "readwrite": ["/app/*"], "read": ["/common"]},
    "backup": {"certificate": True, "read": ["*"]},
}


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(spares=1, rolled_out=False, suite="trixie", etcd_tls="", etcd_settings=SETTINGS)
    made.variables.update(etcd_auth=True, etcd_auth_password=PASSWORD, etcd_users=USERS)
    made.site("-vvv", "--diff")
    return made


def allowed(cluster: Cluster, command: str, user: str = "") -> bool:
    """Return whether etcd permits an etcdctl command for ``user``, or for an anonymous client by default."""
    etcdctl = f". /etc/etcd/etcdctl.env; ETCDCTL_USER={user} /etc/etcd/release/etcdctl {command}"
    found = cluster.host("etcd2").run(f"({etcdctl}) 2>&1; echo exit $?")
    assert "exit 0" in found or "permission denied" in found or "user name is empty" in found, found
    return "exit 0" in found


def announced(run: Run) -> list[tuple[str, str, bool]]:
    """Return the code, the subject and the certainty of each planned change of authentication and users."""
    return [
        (change["code"], change["subject"], change["certain"])
        for result in run.results
        if result.action == "plan"
        for change in result.result["changes"]
        if change["code"].startswith(("auth-", "user-"))
    ]


def test_the_first_run_enables_authentication_with_users(cluster: Cluster) -> None:
    app = f"app:{APP_PASSWORD}"
    assert allowed(cluster, "put /app/colour blue", app)
    assert allowed(cluster, "get /common", app)
    assert not allowed(cluster, "put /common x", app)
    assert not allowed(cluster, "get --prefix /", app)
    assert not allowed(cluster, "get /app/colour")
    again = cluster.site()
    assert not again.changes
    assert "nothing to do" in again.output
    assert [len(again.remote_tasks(host)) for host in cluster.members] == [1, 1, 1]


@pytest.mark.soak
def test_a_changed_user_is_announced_and_then_changed(cluster: Cluster) -> None:
    users = {**USERS, "app": {**USERS["app"], "password": NEW_PASSWORD, "readwrite": ["*"]}}
    expected = [("user-permissions", "user app", True), ("user-password", "user app", True)]
    checked = cluster.site("--check", etcd_users=users)
    assert announced(checked) == expected
    assert "[WARNING]: cluster etcd: The user app" in checked.output
    assert not allowed(cluster, "put /other x", f"app:{APP_PASSWORD}")
    assert announced(cluster.site("--limit=etcd2,etcd3", etcd_users=users)) == expected
    assert allowed(cluster, "put /other x", f"app:{NEW_PASSWORD}")
    assert announced(cluster.site()) == expected


@pytest.mark.soak
def test_users_are_read_through_other_members_if_the_first_member_is_down(cluster: Cluster) -> None:
    cluster.host("etcd1").run("systemctl stop etcd")
    run = cluster.site(etcd_users={**USERS, "backup": {"certificate": True, "readwrite": ["*"]}})
    assert announced(run) == [("user-permissions", "user backup", True)]
    assert [len(run.remote_tasks(host)) for host in ("etcd2", "etcd3")] == [1, 1]


@pytest.mark.soak
def test_users_that_cannot_be_read_do_not_block_a_cold_start(cluster: Cluster) -> None:
    for member in cluster.members:
        cluster.host(member).run("systemctl stop etcd")
    changes = announced(cluster.site())
    assert ("user-set", "user backup", False) in changes
    assert [change for change in changes if change[2]] == [("user-permissions", "user backup", True)]
    assert not announced(cluster.site("--check"))


@pytest.mark.soak
def test_without_a_user_nothing_is_changed(cluster: Cluster) -> None:
    """With a client certificate, etcd lists the members, so the run gets as far as the cluster lock."""
    servers = cluster.servers()
    run = cluster.site(fails=True, etcd_auth=False, etcd_auth_user="", etcd_settings=CHANGED)
    assert "etcd_auth_user" in run.messages
    assert not run.changes
    assert cluster.servers() == servers


@pytest.mark.usefixtures("ansible_without_global_masking")
def test_a_password_masks_no_names(cluster: Cluster) -> None:
    run = cluster.site(fails=True, etcd_auth_password="etcd")
    assert "[members-not-observable]" in run.messages
    assert "etcd1" in run.messages
    assert "etcd_auth_password" in run.messages
    assert not run.changes


@pytest.mark.soak
def test_a_setting_is_rolled_out_under_the_cluster_lock(cluster: Cluster, writer: Writer) -> None:
    cluster.variables["etcd_settings"] = CHANGED
    run = cluster.site()
    assert {server.environment["ETCD_SNAPSHOT_COUNT"] for server in cluster.servers().values()} == {"20000"}
    assert len(run.changes) == 3
    assert not any(one.result["notes"] for one in run.changes), "each turn had the cluster's lock"
    assert PASSWORD not in run.output
    assert PASSWORD not in json.dumps([one.result for one in run.results])
    assert not cluster.site().changes


@pytest.mark.soak
def test_a_member_joins_and_leaves(cluster: Cluster, writer: Writer) -> None:
    cluster.add("etcd4")
    cluster.site()
    cluster.check()
    cluster.site(etcd_remove_members=["etcd4"])
    del cluster.members["etcd4"]
    cluster.check()


@pytest.mark.soak
def test_root_gets_another_password(cluster: Cluster) -> None:
    before = cluster.servers()
    run = cluster.site("-vvv", etcd_auth_new_password=NEW_PASSWORD)
    rescheduled = sorted(change.host for change in run.changes if change.action == "backup_schedule")
    assert rescheduled == sorted(restarted(before, cluster.servers())) == sorted(cluster.members)
    assert announced(run) == [("user-password", "user root", True)]
    # Repeat the run, as after a kill. The inventory still has the previous password.
    again = cluster.site(etcd_auth_new_password=NEW_PASSWORD)
    assert not again.changes
    assert NEW_PASSWORD not in run.output + json.dumps([one.result for one in run.results])
    cluster.variables["etcd_auth_password"] = NEW_PASSWORD
    assert not cluster.site().changes


@pytest.mark.soak
def test_authentication_is_disabled(cluster: Cluster) -> None:
    cluster.variables["etcd_auth"] = False
    cluster.variables["etcd_users"] = {"app": USERS["app"], "backup": {"state": "absent"}}
    checked = cluster.site("--check")
    assert len(checked.changes) == 1
    assert announced(checked) == [("user-remove", "user backup", True), ("auth-disable", "authentication", True)]
    assert "[WARNING]: cluster etcd: Authentication" in checked.output
    assert not allowed(cluster, "get /app/colour")
    assert len(cluster.site().changes) == 1
    assert allowed(cluster, "get /app/colour")
    assert cluster.etcdctl("user list")[0]["users"] == ["app", "root"]
    assert not cluster.site().changes


def test_no_output_journal_or_leftover_file_has_a_secret(cluster: Cluster) -> None:
    """Neither passwords nor private keys are in what runs print and return, in journals, or in files that are left."""
    keys = [path.read_text() for path in Path(cluster.variables["etcd_tls_dir"]).glob("*.key")]
    keys += [host.run("cat /etc/etcd/tls/*.key") for host in map(cluster.host, cluster.members)]
    lines = [line for text in keys for line in text.splitlines() if len(line) == 64]
    assert len(lines) == 2 * 3 + 2 * 2 * 3
    secrets = [PASSWORD, NEW_PASSWORD, APP_PASSWORD, *lines]
    for name in ("output", "results"):
        for path in cluster.directory.glob(f"run*/{name}"):
            text = path.read_text(errors="replace")
            assert not [secret for secret in secrets if secret in text], path
    search = (
        "cat >/dev/shm/secrets; journalctl | grep -aFf /dev/shm/secrets;"
        " grep -rlaFf /dev/shm/secrets --exclude-dir=tls --exclude=backup.env /etc /opt/etcd /root /run /tmp /var"
    )
    for host in cluster.hosts.values():
        assert not host.run(search, given="\n".join(secrets), check=False), host
        # The daily snapshot needs the login, so only root may read it.
        assert not host.run("find /etc -name backup.env '(' ! -user root -o -perm /077 ')'"), host
