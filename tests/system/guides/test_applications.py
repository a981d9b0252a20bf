# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the guide "Add and remove an application", and the way in which the guide to monitoring scrapes members."""

from __future__ import annotations

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.guides.application import install_application, read_playbook
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, eventually

pytestmark = pytest.mark.soak

FILES = "/etc/app/etcd"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with the guides' inventory. The application runs on the first member's host."""
    made = make_cluster(rolled_out=False, etcd_tls=True, etcd_backup_every="1h")
    made.variables.update(
        etcd_address="{{ ansible_host }}",
        etcd_auth=True,
        etcd_auth_password="rather-secret",
        etcd_users={"app": {"certificate": True, "readwrite": ["/app/*"]}},
        etcd_settings={"listen-metrics-urls": "http://0.0.0.0:2381"},
    )
    made.inventory["app"] = {"hosts": {"etcd1": None}}
    made.site()
    return made


def list_findings(cluster: Cluster, code: str) -> list[str]:
    run = cluster.play("quorum.etcd.status")
    (status,) = next(result.result["clusters"] for result in run.results if result.action == "status")
    return [found["subject"] for found in status["findings"] if found["code"] == code]


def test_the_metrics_port_serves_no_keys_and_each_host_exports_its_backups(cluster: Cluster) -> None:
    host = cluster.host("etcd1")
    curl = f"curl --silent --noproxy '*' http://{host.address}"
    assert "etcd_server_has_leader 1" in host.run(f"{curl}:2381/metrics")
    assert host.run(f"{curl}:2381/v3/kv/range --data '{{}}' --output /dev/null --write-out '%{{http_code}}'") == "404"

    exporters, server = yaml.safe_load(read_playbook("monitoring"))
    cluster.play([exporters], "--limit=etcd1,etcd2")
    assert list_findings(cluster, "backup-metrics-missing") == ["etcd3"]
    cluster.play([exporters])
    assert not list_findings(cluster, "backup-metrics-missing")
    host.run("systemctl start etcd-backup.service")
    eventually(lambda: "etcd_" in host.run(f"{curl}:9100/metrics", check=False), "node_exporter has the metrics")

    targets = server["roles"][0]["vars"]["prometheus_targets"]
    run = cluster.play([{"hosts": "etcd1", "gather_facts": False, "tasks": [{"debug": {"msg": targets}}]}])
    shown = run.results[-1].result["msg"]
    assert (shown["etcd"][0]["targets"], shown["node"][0]["targets"][0]) == (
        [f"{host.address}:2381"],
        f"{host.address}:9100",
    )


def test_an_application_is_added_and_removed(cluster: Cluster) -> None:
    host = cluster.host("etcd1")

    def put(key: str, files: str = FILES) -> str:
        options = f"--cacert={files}/ca.crt --cert={files}/client.crt --key={files}/client.key"
        command = f"/etc/etcd/release/etcdctl --endpoints=$(cat /etc/app/etcd-endpoints) {options} put {key} value"
        return host.run(f"{command} 2>&1", check=False)

    install_application(host)
    plays = yaml.safe_load(read_playbook("applications"))
    certificate = plays[0]["tasks"][0]["quorum.etcd.client_certificate"]
    certificate["authority"] = cluster.variables["etcd_tls_dir"]
    cluster.play(plays)
    assert host.run("systemctl is-active app") == "active\n"
    assert not cluster.play(plays).changes
    assert put("/app/key") == "OK\n"
    assert "permission denied" in put("/other/key")
    assert "/other/key" in host.run("journalctl --unit=etcd --grep='permission denied'")

    host.run(f"cp -rL {FILES} /root/copy")
    serial_number = host.run(f"openssl x509 -noout -serial -in {FILES}/client.crt").strip().partition("=")[2]
    cluster.variables.update(etcd_users={"app": {"state": "absent"}}, etcd_revoked_certificates=[serial_number])
    cluster.site()
    removal = {"quorum.etcd.client_certificate": {**certificate, "state": "absent"}}
    cluster.play([{"hosts": "app", "gather_facts": False, "tasks": [removal]}])
    assert not host.run(f"ls {FILES}/client.*", check=False)
    copy = "--cacert /root/copy/ca.crt --cert /root/copy/client.crt --key /root/copy/client.key"
    assert not host.run(f"curl --silent --noproxy '*' {copy} https://{host.address}:2379/version", check=False)
    assert not list_findings(cluster, "watches-open")
