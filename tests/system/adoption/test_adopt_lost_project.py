# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The project of a managed cluster is lost, and ``quorum.etcd.adopt`` writes an inventory that keeps everything."""

from __future__ import annotations

import json
import re
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Run, restarted
from ansible_collections.quorum.etcd.tests.system.steps import play

pytestmark = pytest.mark.soak

CONFIG_DIR = "/etc/orders"
ROOT_PASSWORD, RESTIC_PASSWORD, APP_PASSWORD = "of root", 'the "sesame" $1', "of the app"
BACKUP_FILES = f"{CONFIG_DIR}/backup.env {CONFIG_DIR}/backup.json /etc/systemd/system/etcd-backup*"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with TLS, users and restic, whose name, directories and schedule are not the defaults."""
    return make_cluster(
        etcd_cluster_name="orders",
        etcd_config_dir=CONFIG_DIR,
        etcd_release_dir="/opt/orders",
        etcd_shutdown_wait=30,
        etcd_tls=True,
        etcd_tls_names=["orders.example.test"],
        etcd_auth=True,
        etcd_auth_password=ROOT_PASSWORD,
        etcd_users={"app": {"password": APP_PASSWORD, "readwrite": ["/app/*"]}},
        etcd_backup_every="12h",
        etcd_backup_keep="2w",
        etcd_backup_log_every="5m",
        etcd_backup_dir="/srv/backups",
        etcd_backup_restic={"RESTIC_REPOSITORY": "/srv/restic", "RESTIC_PASSWORD": RESTIC_PASSWORD},
    )


class Project:
    """A new, empty project directory for the cluster's hosts."""

    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self.cluster = cluster
        self.directory = directory
        cluster.ansible_settings["ANSIBLE_CALLBACKS_ENABLED"] = "record,quorum.etcd.outcome"
        cluster.ansible_settings["QUORUM_ETCD_OUTCOME_FILE"] = str(directory / "outcome.json")

    def adopt(self) -> Run:
        addresses = "".join(f"{host.address}," for host in self.cluster.hosts.values())
        return play(self.cluster, self.directory, "-i", addresses, "quorum.etcd.adopt")

    def site(self, *options: str) -> Run:
        return play(self.cluster, self.directory, "-i", "inventory.yml", "quorum.etcd.site", *options)

    def supply_secrets(self, summary: str) -> None:
        """Copy each secret from where the summary of ``adopt`` says that it is."""
        places = re.findall(r"supply: (vault_\w+), which is (\w+) in (\S+) on (\S+)", summary)
        secrets = {
            variable: self.cluster.hosts[host].run(f'. {path}; printf %s "${name}"')
            for variable, name, path, host in places
        }
        assert sorted(secrets.values()) == sorted([ROOT_PASSWORD, RESTIC_PASSWORD])
        (self.directory / "group_vars").mkdir()
        (self.directory / "group_vars" / "all.json").write_text(json.dumps(secrets))

    @property
    def outcome(self) -> dict[str, t.Any]:
        return t.cast("dict[str, t.Any]", json.loads((self.directory / "outcome.json").read_text()))


def read_backup_state(cluster: Cluster) -> list[str]:
    """Return the schedule's files and their times on each host, after verifying that its units are active."""
    units = "systemctl is-active etcd-backup.timer && systemctl is-active etcd-backup-log.service"
    return [host.run(f"{units} && stat -c %y {BACKUP_FILES} && cat {BACKUP_FILES}") for host in cluster.hosts.values()]


def test_the_inventory_changes_nothing_once_the_secrets_and_the_cas_are_supplied(
    cluster: Cluster, tmp_path: Path
) -> None:
    project, backups, servers = Project(cluster, tmp_path), read_backup_state(cluster), cluster.servers()
    adopted = project.adopt()
    assert adopted.code == 0
    written = adopted.output + (tmp_path / "inventory.yml").read_text() + (tmp_path / "results").read_text()
    assert ROOT_PASSWORD not in written
    assert "sesame" not in written

    without_secrets = project.site(f"--extra-vars={json.dumps({'etcd_auth_password': ROOT_PASSWORD})}")
    assert without_secrets.code != 0
    assert "vault_etcd_backup_restic_password" in without_secrets.messages
    project.supply_secrets(adopted.output)
    assert project.site().code != 0
    assert [refusal["code"] for refusal in project.outcome["refusals"]] == ["authority-missing"]

    assert ".etcd/pki/orders" in adopted.output
    shutil.copytree(cluster.variables["etcd_tls_dir"], tmp_path / ".etcd" / "pki" / "orders")
    run = project.site()
    assert (run.code, run.changes, project.outcome["changes"]) == (0, [], [])
    assert "cluster orders: nothing to do" in run.output
    assert restarted(servers, cluster.servers()) == []
    assert read_backup_state(cluster) == backups


def test_only_the_rotation_is_planned_if_the_cas_are_lost_too(cluster: Cluster, tmp_path: Path) -> None:
    project, backups = Project(cluster, tmp_path), read_backup_state(cluster)
    users = [answer["roles"] for answer in cluster.etcdctl("user get app")]
    project.supply_secrets(project.adopt().output)
    for options in (["--check"], []):
        assert project.site("--extra-vars=etcd_tls_new_authority=true", *options).code == 0
        codes = {change["code"] for change in project.outcome["changes"]}
        assert "certificates" in codes
        assert codes <= {"certificates", "ca-trust", "ca-distrust", "server-restart", "further-changes"}
    assert "nothing to do" in project.site().output
    assert read_backup_state(cluster) == backups
    assert [answer["roles"] for answer in cluster.etcdctl("user get app")] == users
    names = cluster.hosts["etcd1"].run(f"openssl x509 -in {CONFIG_DIR}/tls/server.crt -noout -ext subjectAltName")
    assert "orders.example.test" in names
