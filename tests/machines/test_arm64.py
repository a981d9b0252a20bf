# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create, back up and restore a member with TLS on an emulated arm64 machine. Run ``make soak PART=arm64``."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab.arm64_image import prepare_image
from ansible_collections.quorum.etcd.tests.lab.machine_image import CannotBoot, Image
from ansible_collections.quorum.etcd.tests.lab.machines import Arm64Machine, MachineCluster, boot, machines
from ansible_collections.quorum.etcd.tests.system.harness import VERSION, eventually

# Under emulation, etcdctl can need more than its default timeouts for the TLS handshake.
TIMEOUTS = "--dial-timeout=60s --command-timeout=60s"
SNAPSHOT_TIMEOUT_SECONDS = 900


@pytest.fixture(scope="module")
def image() -> Image:
    try:
        return prepare_image()
    except CannotBoot as reason:
        pytest.skip(str(reason))


@pytest.fixture(scope="module")
def cluster(image: Image, log_directory: Path) -> t.Iterator[MachineCluster]:
    with machines(image, 1, log_directory, Arm64Machine) as hosts:
        boot(*hosts.values())
        variables = {"etcd_tls": True, "etcd_backup_every": "1d", "etcd_backup_log_every": 0}
        created = MachineCluster(hosts, log_directory, variables)
        (mirror,) = created.variables["etcd_release_sources"]
        created.variables["etcd_release_sources"] = [f"{mirror}/arm64"]
        created.site()
        yield created


def read_keys(cluster: MachineCluster) -> list[str]:
    return cluster.host("etcd1").run(f"etcdctl {TIMEOUTS} get --prefix --keys-only /app/").split()


def test_the_member_runs_the_release_for_arm64(cluster: MachineCluster) -> None:
    machine = cluster.host("etcd1")
    version = machine.run(f"{machine.server().executable} --version").splitlines()
    assert f"etcd Version: {VERSION}" in version
    assert "Go OS/Arch: linux/arm64" in version


def test_a_scheduled_backup_is_restored(cluster: MachineCluster) -> None:
    machine = cluster.host("etcd1")

    def take_scheduled_backup() -> bool:
        """Start the service as its timer does. On a busy host, the member may miss a health check, and its turn."""
        machine.start("systemctl start etcd-backup.service").wait()
        print(machine.run("journalctl --no-pager --lines=5 --unit=etcd-backup"))
        return bool(machine.run("systemctl is-failed --quiet etcd-backup || ls /var/backups/etcd/*.db", check=False))

    # The timer must not take a snapshot at another moment.
    machine.run("systemctl stop etcd-backup.timer etcd-backup.service; rm -f /var/backups/etcd/*")
    machine.run(f"etcdctl {TIMEOUTS} put /app/saved 1")
    eventually(take_scheduled_backup, "a scheduled backup succeeds", SNAPSHOT_TIMEOUT_SECONDS)
    machine.run(f"etcdctl {TIMEOUTS} del /app/saved; etcdctl {TIMEOUTS} put /app/later 1")
    assert read_keys(cluster) == ["/app/later"]

    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert read_keys(cluster) == ["/app/saved"]
