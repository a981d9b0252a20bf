# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Patroni, units that require etcd and a container keep working, whatever changes in the etcd cluster."""

from __future__ import annotations

import re
import subprocess
import typing as t
import uuid

import pytest

from ansible_collections.quorum.etcd.tests.system.applications import (
    install_docker,
    install_units,
    start_watcher,
    wait_for_units,
)
from ansible_collections.quorum.etcd.tests.system.clients.patroni import (
    CERTIFICATE,
    Database,
    prepare_hosts,
    read_example_plays,
    read_example_variables,
)
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Run, eventually, lab
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6

pytestmark = pytest.mark.soak

JWT = "jwt,pub-key=/etc/ssl/etcd/key.pub,priv-key=/etc/ssl/etcd/key.pem,sign-method=RS256,ttl=1h"
APPLICATION_USER = {"password": "for the application", "readwrite": ["/app/*"]}

# Turns a member into a server that was set up by hand, with its data in a directory that an adoption moves.
UNMANAGE = """set -e
systemctl stop etcd
mkdir /opt/by-hand && cp /etc/etcd/release/etcd /etc/etcd/release/etcdctl /opt/by-hand
mkdir /tmp/etcd && mv /var/lib/etcd/member /tmp/etcd && chown etcd: /tmp/etcd && chmod 700 /tmp/etcd
grep ^ETCD_ /etc/etcd/etcd.env | sed s,/var/lib/etcd,/tmp/etcd, >/etc/default/etcd
rm /etc/etcd/etcd.env /etc/etcd/release
printf '[Service]\\nType=notify\\nUser=etcd\\nEnvironmentFile=/etc/default/etcd\\nExecStart=/opt/by-hand/etcd\\n' \\
    >/etc/systemd/system/etcd.service
systemctl daemon-reload
systemctl start etcd
"""


class Applications:
    """The cluster of the Patroni example. The first host also has dependent units and a container."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.host = cluster.hosts["etcd1"]
        self.plays = read_example_plays()
        self.database = Database(cluster)
        self._postgresql: list[str] = []

    def start(self) -> None:
        """Start the applications on a cluster that the collection does not manage yet."""
        prepare_hosts(self.cluster)
        self.cluster.site()
        for host in self.cluster.hosts.values():
            host.run(UNMANAGE)
        self.cluster.play(self.plays[1:])
        endpoints = ",".join(map(self.cluster.client_url, self.cluster.members))
        options = f'--endpoints={endpoints} {CERTIFICATE} --user="app:{APPLICATION_USER["password"]}"'
        install_units(self.host, f"exec /opt/by-hand/etcdctl {options} watch /app/ping")
        install_docker(self.cluster, self.host)
        start_watcher(self.host, "shop", "--volume=/etc/patroni/etcd:/etc/patroni/etcd:ro", options)
        self.database.start()
        self._postgresql = self._describe_postgresql()
        self.check()

    def change(self, **variables: t.Any) -> Run:
        """Change the inventory, run ``quorum.etcd.site``, and verify that all applications work."""
        self.cluster.variables.update(variables)
        run = self.cluster.site()
        self.check()
        return run

    def check(self) -> None:
        """Verify that each application uses etcd, and that no PostgreSQL server has restarted or changed its role."""
        self.database.check()
        assert self._describe_postgresql() == self._postgresql
        wait_for_units(self.host)
        value = uuid.uuid4().hex

        def watchers_see_a_write() -> bool:
            self.host.run(f"/opt/by-hand/etcdctl {self._root_options()} put /app/ping {value}")
            return all(value in self.host.run(log) for log in ("docker logs shop", "journalctl --unit=api"))

        eventually(watchers_see_a_write, "the container and the unit see a write", within=90)

    def _root_options(self) -> str:
        return f"--endpoints={self.cluster.client_url('etcd1')} {CERTIFICATE} --user='{self.cluster.user}'"

    def _describe_postgresql(self) -> list[str]:
        return [self.database.query(name, "select pg_postmaster_start_time()") for name in self.database.servers]


@pytest.fixture(scope="module", params=["latest", "trixie"], ids=["Debian 12", "Debian 13"])
def applications(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest) -> t.Iterator[Applications]:
    variables = {**read_example_variables(), "etcd_version": ETCD_3_5}
    variables["etcd_users"]["app"] = APPLICATION_USER
    key = subprocess.run(["openssl", "genrsa", "2048"], capture_output=True, text=True, check=True).stdout
    with lab(["etcd1", "etcd2", "etcd3"], request.param) as hosts:
        cluster = Cluster(hosts, len(hosts), tmp_path_factory.mktemp("patroni"), variables)
        cluster.inventory_file = cluster.directory / "inventory.yml"
        cluster.variables["etcd_tls_dir"] = str(cluster.directory / ".etcd" / "pki" / "etcd")
        cluster.inventory["postgresql"] = {"hosts": {host: {} for host in hosts}}
        for host in hosts.values():
            host.write("/etc/ssl/etcd/key.pem", key)
            host.run("openssl rsa -in /etc/ssl/etcd/key.pem -pubout -out /etc/ssl/etcd/key.pub")
        started = Applications(cluster)
        started.start()
        yield started


def test_applications_survive_an_adoption_that_moves_the_data(applications: Applications) -> None:
    assert re.search(r"/tmp/etcd/member/snap .*/var/lib/etcd/", applications.change().output)


def test_the_status_names_the_applications(applications: Applications) -> None:
    output = applications.cluster.play("quorum.etcd.status").output
    assert re.search(r"api\.service.*shop.*patroni\.service.*etcd1, etcd2, etcd3", output)


def test_applications_survive_an_upgrade(applications: Applications) -> None:
    assert "simple tokens" in applications.change(etcd_version=ETCD_3_6).output


def test_applications_with_simple_tokens_survive_a_new_user(applications: Applications) -> None:
    users = {**applications.cluster.variables["etcd_users"], "first": {"password": "1st", "read": ["/first/*"]}}
    assert "JWT" not in applications.change(etcd_users=users).output


def test_applications_with_jwts_survive_each_kind_of_rbac_change(applications: Applications) -> None:
    assert "auth-token changes" in applications.change(etcd_settings={"auth-token": JWT}).output
    for user in (
        {"password": "2nd", "read": ["/second/*"]},
        {"password": "2nd", "readwrite": ["/other/*"]},
        {"password": "another", "readwrite": ["/other/*"]},
        {"state": "absent"},
    ):
        run = applications.change(etcd_users={**applications.cluster.variables["etcd_users"], "second": user})
        assert re.search(r"JWT.*api\.service.*shop", run.output)
    applications.cluster.site(etcd_auth_new_password="new for root")
    applications.change(etcd_auth_password="new for root")


def test_applications_survive_new_server_certificates(applications: Applications) -> None:
    output = applications.change(etcd_tls_names=["etcd.example.com"]).output
    assert "new certificates" in output
    assert "previous-ca.crt" not in output


def test_applications_survive_a_new_ca(applications: Applications) -> None:
    run = applications.cluster.play(applications.plays, etcd_tls_new_authority=True)
    assert re.search(r"api\.service.*shop.*previous-ca\.crt", run.output)
    applications.check()


def test_applications_survive_a_restore(applications: Applications) -> None:
    applications.cluster.play("quorum.etcd.backup")
    run = applications.cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert re.search(r"restore.*api\.service.*shop", run.output)
    applications.check()
