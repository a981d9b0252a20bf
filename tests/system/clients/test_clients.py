# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs show the clients of a member, warn of changes that affect them, and keep the units running that need etcd."""

from __future__ import annotations

import contextlib
import re
import socket

import pytest

from ansible_collections.quorum.etcd.tests.system.applications import install_units, list_running_units, wait_for_units
from ansible_collections.quorum.etcd.tests.system.harness import (
    BAD_SETTINGS,
    Cluster,
    KillPoint,
    MakeCluster,
    eventually,
    kill_at,
)

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(members=1, spares=1)
    host, application = made.hosts.values()
    made.inventory["applications"] = {"hosts": {"shop": {"ansible_host": application.address}}}
    install_units(host, f"exec /etc/etcd/release/etcdctl --endpoints={made.client_url('etcd1')} watch /app")
    application.run(f"systemd-run --property=Restart=always bash -c 'cat </dev/tcp/{host.address}/2379'")
    connected = "ss --no-header --tcp state established sport = :2379"
    eventually(lambda: application.address in host.run(connected), "the application is connected")
    return made


def test_the_status_names_the_clients_without_another_task(cluster: Cluster) -> None:
    with socket.create_connection((cluster.hosts["etcd1"].address, 2379)) as connection:
        run = cluster.play("quorum.etcd.status")
        own_address = connection.getsockname()[0]
    (line,) = [line.strip() for line in run.output.splitlines() if line.startswith("  clients: ")]
    assert line == f"clients: api.service on etcd1; shop; {own_address} (3 connections)"
    assert len(run.remote_tasks("etcd1")) == 1


def test_a_dry_run_names_who_loses_a_port(cluster: Cluster) -> None:
    output = cluster.site("--check", etcd_client_port=2479).output
    address = cluster.hosts["etcd1"].address
    assert re.search(rf"api\.service.*shop.*http://{address}:2479", output)
    assert re.search(r"api\.service.*bound\.service.*indirect\.service.*part\.service", output)


def test_units_run_again_after_the_data_has_moved(cluster: Cluster) -> None:
    cluster.variables["etcd_data_dir"] = "/srv/etcd"
    cluster.site()
    wait_for_units(cluster.hosts["etcd1"])


def test_units_run_again_after_a_rollback(cluster: Cluster) -> None:
    assert cluster.site(etcd_settings=BAD_SETTINGS, fails=True).rolled_back
    wait_for_units(cluster.hosts["etcd1"])


def test_units_run_again_after_an_interrupted_move(cluster: Cluster) -> None:
    cluster.variables["etcd_data_dir"] = "/srv/other"
    kill_at(cluster, KillPoint("the server is stopped", test="! pidof etcd >/dev/null", modules=True))
    cluster.site()
    wait_for_units(cluster.hosts["etcd1"])


def test_units_run_again_after_a_stop_a_drain_and_a_restore(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    cluster.play("quorum.etcd.backup")
    cluster.play("quorum.etcd.stop", etcd_stop=True)
    assert list_running_units(host) == set()
    cluster.site()
    wait_for_units(host)
    host.run("etcd-away && etcd-away --back")
    wait_for_units(host)
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    wait_for_units(host)


def test_a_unit_that_a_person_has_stopped_stays_stopped(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    host.run("systemctl stop part && systemctl stop etcd")
    cluster.site()
    assert "part" not in list_running_units(host)


def test_ten_thousand_connections_are_one_line(cluster: Cluster) -> None:
    with contextlib.ExitStack() as stack:
        for _number in range(10_000):
            stack.enter_context(socket.create_connection((cluster.hosts["etcd1"].address, 2379)))
        output = cluster.play("quorum.etcd.status").output
    (line,) = [line for line in output.splitlines() if line.startswith("  clients: ")]
    assert " (10,00" in line
    assert len(line) < 120
