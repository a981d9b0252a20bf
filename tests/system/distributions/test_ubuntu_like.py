# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a short life cycle on hosts like Ubuntu 26.04, with sudo-rs, uutils, systemd-resolved and a non-root login."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system import short_life_cycle
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster

pytestmark = pytest.mark.soak

DOMAIN = "etcd.test"
LOGIN = "ubuntu"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return an inventory of three members that find each other through dnsmasq, which runs on their hosts."""
    created = make_cluster(
        rolled_out=False,
        suite="ubuntu-like",
        etcd_tls=True,
        etcd_bootstrap="dns",
        etcd_dns_domain=DOMAIN,
        dnsmasq_manage_resolv_conf=True,
    )
    created.inventory["dns"] = {"hosts": {member: {} for member in created.members}}
    created.inventory_file = created.directory / "inventory.json"  # the controller keeps its notes next to this file
    created.log_in_as(LOGIN)
    short_life_cycle.store_backups_on_first_host(created)
    return created


def test_the_hosts_have_the_tools_of_ubuntu(cluster: Cluster) -> None:
    """Debian testing keeps changing, and the other tests would also pass with Debian's usual tools."""
    host = cluster.host("etcd1")
    assert host.run("sudo --version 2>&1").startswith("sudo-rs")
    assert "uutils" in host.run("stat --version")
    assert "nameserver 127.0.0.53" in host.run("cat /etc/resolv.conf").splitlines()


def test_a_cluster_is_created_and_a_second_run_changes_nothing(cluster: Cluster) -> None:
    short_life_cycle.check_creation(cluster)


def test_systemd_resolved_stays_in_use_and_resolves_the_members(cluster: Cluster) -> None:
    for host in cluster.hosts.values():
        assert host.run("readlink -f /etc/resolv.conf") == "/run/systemd/resolve/stub-resolv.conf\n"
        assert cluster.host("etcd2").address in host.run(f"resolvectl query etcd2.{DOMAIN}").split()


def test_a_setting_changes_on_one_member_at_a_time(cluster: Cluster, tmp_path: Path) -> None:
    short_life_cycle.check_rolling_change(cluster, tmp_path)


def test_a_backup_is_restored_after_all_data_is_lost(cluster: Cluster) -> None:
    short_life_cycle.check_backup_and_restore(cluster)


def test_a_scheduled_backup_is_uploaded(cluster: Cluster) -> None:
    short_life_cycle.check_scheduled_backup(cluster)


def test_the_login_user_owns_no_file_of_etcd_and_needs_sudo_for_etcdctl(cluster: Cluster) -> None:
    for host in cluster.hosts.values():
        assert host.run(f"find /etc /opt /usr/local /var/backups /var/lib -user {LOGIN}") == ""
    host = cluster.host("etcd1")
    list_members = "/usr/local/bin/etcdctl member list"  # sudo's search path in Debian testing omits /usr/local
    assert host.run(f"runuser -u {LOGIN} -- {list_members}", check=False) == ""
    assert len(host.run(f"runuser -u {LOGIN} -- sudo {list_members}").splitlines()) == 3


def test_the_original_sudo_accepts_a_password(cluster: Cluster) -> None:
    """The manual recommends this setting, because some versions of ansible-core miss the prompt of sudo-rs."""
    for host in cluster.hosts.values():
        host.run("chpasswd", given=f"{LOGIN}:login-password\n")
        host.run(f"sed -i 's/NOPASSWD: //' /etc/sudoers.d/{LOGIN}")
    run = cluster.site(ansible_become_exe="sudo.ws", ansible_become_password="login-password")
    assert all(run.remote_tasks(member) for member in cluster.members)
    assert run.changes == []
