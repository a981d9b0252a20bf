# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a member returns after a power cut if its data disk is mounted after the first attempts to start etcd."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab.machine_image import Image
from ansible_collections.quorum.etcd.tests.lab.machines import DATA_DEVICE, MachineCluster, boot, machines
from ansible_collections.quorum.etcd.tests.system.harness import eventually

pytestmark = pytest.mark.soak

MOUNT_POINT = "/var/lib/etcd"


def test_a_member_starts_once_its_disk_is_mounted(image: Image, log_directory: Path) -> None:
    with machines(image, 1, log_directory) as hosts:
        (machine,) = hosts.values()
        machine.add_data_disk()
        boot(machine)
        machine.run(f"mkdir {MOUNT_POINT} && mount {DATA_DEVICE} {MOUNT_POINT} && restorecon -R {MOUNT_POINT}")
        cluster = MachineCluster(hosts, log_directory, {"etcd_data_dir": f"{MOUNT_POINT}/data"})
        cluster.site()
        machine.run("etcdctl put color green && sync")

        machine.cut_power()
        boot(machine)
        show_journal = "journalctl --boot --unit=etcd --output=cat"
        eventually(lambda: "Failed at step NAMESPACE" in machine.run(show_journal), "systemd fails to start etcd")
        machine.run(f"mount {DATA_DEVICE} {MOUNT_POINT}")

        eventually(lambda: "green" in machine.run("etcdctl get color", check=False), "the member returns")
        assert machine.run("systemctl is-active etcd-fence") == "active\n"
