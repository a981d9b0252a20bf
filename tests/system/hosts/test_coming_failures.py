# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring a healthy cluster into states that precede a failure, and follow the remedies that the status prints."""

from __future__ import annotations

import json
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import list_performance_codes
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.system.steps import MIB, fill

pytestmark = pytest.mark.soak

BACKUP = "quorum.etcd.backup"
QUOTA_BYTES = 100 * MIB  # below the size from which any database is defragmented


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    settings = {"quota-backend-bytes": QUOTA_BYTES, "auto-compaction-retention": 0}
    return make_cluster(etcd_tls=True, etcd_backup_every="1d", etcd_settings=settings)


def read_findings(cluster: Cluster, *, fails: bool = True) -> dict[tuple[str, str], str]:
    """Run the scheduled check, and return the remedies of its findings by code and subject."""
    file = cluster.directory / "status.json"
    cluster.play("quorum.etcd.status", fails=fails, etcd_status_fail=True, etcd_status_file=str(file))
    findings: list[dict[str, t.Any]] = json.loads(file.read_text())[0]["findings"]
    return {
        (found["code"], found["subject"]): found["remedy"]
        for found in findings
        if found["code"] not in list_performance_codes()
    }


def end_server_repeatedly(cluster: Cluster, name: str, command: str) -> None:
    """End a server three times with a command, and wait each time until the next server is ready."""
    host = cluster.hosts[name]
    for _number in range(3):
        pid = host.run("systemctl show --value --property=MainPID etcd").strip()
        is_replaced = f"systemctl is-active --quiet etcd && test ! -e /proc/{pid} && echo yes"
        host.run(command)
        eventually(lambda check=is_replaced: host.run(check, check=False), "the server is ready")  # type: ignore[misc]


def test_crashes_and_a_disabled_unit_are_found_but_planned_restarts_are_not(cluster: Cluster) -> None:
    end_server_repeatedly(cluster, "etcd1", "systemctl kill --signal=KILL etcd")
    end_server_repeatedly(cluster, "etcd2", "systemctl restart etcd")
    cluster.hosts["etcd3"].run("systemctl disable etcd")
    assert set(read_findings(cluster)) == {("member-crashing", "etcd1"), ("unit-disabled", "etcd3")}

    servers = cluster.servers()
    site = cluster.site()
    assert ("[member-crashing]" in site.output, "[unit-disabled]" in site.output) == (True, False)
    cluster.hosts["etcd1"].run("systemctl reset-failed etcd")
    assert not read_findings(cluster, fails=False)
    assert cluster.servers() == servers


def test_a_member_with_other_data_is_replaced_as_printed(cluster: Cluster) -> None:
    cluster.etcdctl("put /leader primary-is-node-A")
    cluster.etcdctl("get /leader", host="etcd3")
    damage = (
        "f = open('/var/lib/etcd/member/snap/db', 'r+b'); d = f.read(); f.seek(0); f.write(d.replace(b'e-A', b'e-B'))"
    )
    cluster.hosts["etcd3"].run(f'systemctl stop etcd && python3 -c "{damage}" && systemctl start etcd')
    cluster.play(BACKUP, "--limit", "etcd3", fails=True)
    findings = read_findings(cluster)
    assert set(findings) == {("member-data-differs", "etcd3")}

    (move,) = re.findall(r"\((mv .*?)\)", findings["member-data-differs", "etcd3"])
    cluster.hosts["etcd3"].run(f"systemctl stop etcd && {move}")
    assert "[member-data-differs]" not in cluster.site(etcd_replace_members="etcd3").output


def test_unused_space_is_released_before_the_database_is_full(cluster: Cluster) -> None:
    fill(cluster, 60)
    while cluster.etcdctl("endpoint status")[0][0]["Status"]["dbSize"] < 0.85 * QUOTA_BYTES:
        fill(cluster, 2)
    findings = read_findings(cluster)
    assert set(findings) == {("database-nearly-full", "etcd")}, "the replacement has ended the previous finding"
    assert "Set auto-compaction-retention" in findings["database-nearly-full", "etcd"]

    revision = cluster.etcdctl("get big --keys-only")[0]["header"]["revision"]
    cluster.etcdctl(f"compact --physical {revision}", "put after compaction", "put after compaction")
    assert "Run quorum.etcd.defragment. [database-nearly-full]" in cluster.site().output
    cluster.play("quorum.etcd.defragment")


def test_scheduled_backups_get_a_missing_and_a_changed_password(cluster: Cluster) -> None:
    expected = {("backup-login-rejected", name) for name in cluster.hosts}
    host = cluster.hosts["etcd1"]
    host.run("etcdctl user add root:first && etcdctl user grant-role root root && etcdctl auth enable")
    assert set(read_findings(cluster)) == expected, "the defragmentation has ended the previous finding"
    cluster.variables["etcd_auth_password"] = "first"
    assert "[backup-login-rejected]" not in cluster.site().output

    host.run("etcdctl --user=root:first user passwd --interactive=false root", given="second\n")
    assert "etcd_auth_password" in cluster.play(BACKUP, fails=True).output
    cluster.variables["etcd_auth_password"] = "second"
    assert set(read_findings(cluster)) == expected
    cluster.site()
    assert not read_findings(cluster, fails=False)
