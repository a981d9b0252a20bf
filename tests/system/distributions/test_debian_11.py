# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a short life cycle on Debian 11, whose Python, systemd and restic are the oldest of all test hosts."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system import short_life_cycle
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    created = make_cluster(rolled_out=False, suite="bullseye", etcd_tls=True)
    short_life_cycle.store_backups_on_first_host(created)
    return created


def test_a_cluster_is_created_and_a_second_run_changes_nothing(cluster: Cluster) -> None:
    short_life_cycle.check_creation(cluster)


def test_the_hosts_have_the_versions_that_the_manual_names(cluster: Cluster) -> None:
    host = cluster.host("etcd1")
    assert host.run("python3 --version").startswith("Python 3.9.")
    assert host.run("systemctl --version").startswith("systemd 247 ")
    assert host.run("restic version").startswith("restic 0.11.")


def test_a_setting_changes_on_one_member_at_a_time(cluster: Cluster, tmp_path: Path) -> None:
    short_life_cycle.check_rolling_change(cluster, tmp_path)


def test_a_backup_is_restored_after_all_data_is_lost(cluster: Cluster) -> None:
    short_life_cycle.check_backup_and_restore(cluster)


def test_a_scheduled_backup_is_uploaded(cluster: Cluster) -> None:
    short_life_cycle.check_scheduled_backup(cluster)


def test_systemd_knows_every_directive_of_the_units(cluster: Cluster) -> None:
    """systemd only logs a directive that it does not know, so a sandbox could be missing unnoticed."""
    journal = cluster.host("etcd1").run("journalctl --no-pager --output=cat _PID=1")
    assert "etcd" in journal
    assert re.findall(r"^/etc/systemd/system/etcd\S*:\d+: .*", journal, re.MULTILINE) == []
