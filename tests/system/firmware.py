# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let test hosts reboot.

A test host that shuts down is started again, to simulate a reboot. Containers share the boot ID of this machine, so
each host gets its own boot ID when it boots.
"""

from __future__ import annotations

import subprocess

from ansible_collections.quorum.etcd.tests.system.harness import DIE_WITH_PARENT, LAB, Cluster, Host

BOOT_ID = """\
[Unit]
DefaultDependencies=no
Before=sysinit.target

[Service]
Type=oneshot
ExecStart=/bin/sh -ec 'cat /proc/sys/kernel/random/uuid >/run/boot_id; \
    mount --bind /run/boot_id /proc/sys/kernel/random/boot_id'

[Install]
WantedBy=sysinit.target
"""


def container_of(host: Host) -> str:
    return f"quorum-etcd-{host.lab}.{host.name}"


def power(host: Host) -> subprocess.Popen[bytes]:
    """Start a process that boots a host again whenever the host has shut down."""
    host.write("/etc/systemd/system/boot-id.service", BOOT_ID)
    host.run("systemctl enable --now boot-id")
    container = container_of(host)
    loop = f"while {LAB}/podman wait {container}; do {LAB}/podman start {container}; done"
    return subprocess.Popen([*DIE_WITH_PARENT, "sh", "-c", loop], stdout=subprocess.DEVNULL)


def need_reboot(cluster: Cluster, *names: str) -> None:
    """Mark these machines as needing a reboot, as a package update does."""
    for name in names:
        cluster.hosts[name].run("touch /run/reboot-required; echo libc6 >/run/reboot-required.pkgs")
