# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test enabling TLS with the collection's certificates on a running cluster, losing them, and disabling TLS again."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, Writer, eventually, restarted
from ansible_collections.quorum.etcd.tests.system.steps import TLS, expired

pytestmark = pytest.mark.soak

AUTHORITIES = {"server": "ca", "peer": "peer-ca"}


def change(cluster: Cluster, tls: bool | str) -> None:
    cluster.variables["etcd_tls"] = tls
    cluster.site()
    assert not cluster.site().changes


def test_clients_are_served_while_tls_is_being_enabled(cluster: Cluster, tmp_path: Path) -> None:
    plain = Writer(cluster, tmp_path)
    change(cluster, "optional")
    secure = Writer(cluster, cluster.directory)
    plain.check()
    change(cluster, True)
    secure.check()


def kill_and_start(host: Host) -> None:
    """Kill a server, and wait until the check for fencing has let a new process start."""
    killed = str(host.server().pid)
    host.run("systemctl kill --signal=KILL etcd; systemctl restart --no-block etcd")
    eventually(
        lambda: host.run("systemctl show etcd --property=MainPID --value").strip() not in {"0", killed},
        f"{host.name} has a new server",
    )


def test_expired_certificates_are_replaced_without_quorum(cluster: Cluster) -> None:
    pki, followers = Path(cluster.variables["etcd_tls_dir"]), cluster.followers
    for host in cluster.hosts.values():
        for leaf, authority in AUTHORITIES.items():
            path = f"{TLS}/{leaf}.crt"
            host.write(path, expired(host.run(f"cat {path}"), (pki / f"{authority}.key").read_text()))
    for follower in followers:
        kill_and_start(cluster.hosts[follower])
    before = cluster.servers()
    cluster.site()
    assert not restarted(before, cluster.servers())
    cluster.check()


def test_cas_can_come_from_a_variable_instead_of_files(cluster: Cluster, tmp_path: Path) -> None:
    refused = cluster.site(fails=True, etcd_tls_dir=str(tmp_path))
    assert "[authority-missing]" in refused.messages
    assert not refused.changes
    pki = Path(cluster.variables["etcd_tls_dir"])
    names = [f"{authority}.{ending}" for authority in AUTHORITIES.values() for ending in ("crt", "key")]
    texts = {name: (pki / name).read_text() for name in names}
    run = cluster.site(
        "-vvv", etcd_tls_dir=str(tmp_path), etcd_tls_authorities=texts, etcd_tls_names=["etcd.example.com"]
    )
    assert len(run.changes) == len(cluster.members)
    assert "PRIVATE KEY" not in run.output
    assert not list(tmp_path.iterdir())


def test_clients_are_served_while_tls_is_being_disabled(cluster: Cluster, tmp_path: Path) -> None:
    secure = Writer(cluster, tmp_path)
    change(cluster, "optional")
    secure.check()
    cluster.variables["etcd_tls"] = False
    plain = Writer(cluster, cluster.directory)
    change(cluster, False)
    plain.check()
