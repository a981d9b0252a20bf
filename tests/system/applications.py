# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applications that use a cluster on test hosts: systemd units that depend on etcd, and a container."""

from __future__ import annotations

import subprocess
import uuid

from ansible_collections.quorum.etcd.tests.system.harness import APT, LAB, ROOT, Cluster, Host, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

IMAGE_VERSION = ETCD_3_5
IMAGE = f"registry.example/etcd:v{IMAGE_VERSION}"

UNITS = {
    "api": "Requires=etcd.service\nAfter=etcd.service",
    "bound": "BindsTo=etcd.service\nAfter=etcd.service",
    "part": "PartOf=etcd.service",
    "indirect": "Requires=api.service\nAfter=api.service",
}
"""The dependencies of each unit, by its name. Only ``api`` connects to etcd."""


def install_units(host: Host, client_command: str) -> None:
    """Start the ``UNITS``, and install the unit ``idle``, which requires etcd but is not running."""
    for name, dependencies in {**UNITS, "idle": UNITS["api"]}.items():
        command = client_command if name == "api" else "sleep infinity"
        text = f"[Unit]\n{dependencies}\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sh -c '{command}'\n"
        host.write(f"/etc/systemd/system/{name}.service", f"{text}Restart=always\n")
    host.run(f"systemctl daemon-reload && systemctl start {' '.join(UNITS)}")


def list_running_units(host: Host) -> set[str]:
    """Return the units of ``install_units`` that are active."""
    names = [*UNITS, "idle"]
    states = host.run(f"systemctl is-active {' '.join(names)}", check=False).split()
    return {name for name, state in zip(names, states) if state == "active"}


def wait_for_units(host: Host) -> None:
    """Wait until the ``UNITS`` are running, and the unit ``idle`` is not."""
    eventually(lambda: list_running_units(host) == set(UNITS), "the units that depend on etcd are running", within=60)


def install_docker(cluster: Cluster, host: Host) -> None:
    """Install Docker with an image that contains etcd and etcdctl."""
    archive = ROOT / ".cache" / "mirror" / f"{uuid.uuid4().hex}.tar"
    subprocess.run([LAB / "image", "save", IMAGE_VERSION, archive, IMAGE], check=True)
    try:
        url = f"{cluster.variables['etcd_release_sources'][0]}/{archive.name}"
        host.run(f"{APT} docker.io >/dev/null; command -v docker || {{ {APT} docker-cli; }} >/dev/null")
        host.run(f"curl --silent {url} | docker load")
    finally:
        archive.unlink()


def start_watcher(host: Host, name: str, docker_options: str, etcdctl_options: str) -> None:
    """Start a container that stays connected to etcd, and prints the changes of the key ``/app/ping``."""
    program = f"--entrypoint=/usr/local/bin/etcdctl {IMAGE} {etcdctl_options} watch /app/ping"
    host.run(f"docker rm --force {name}; docker run --detach --restart=always --name={name} {docker_options} {program}")
