# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the images that some layouts need: of test hosts with more packages, and of etcd."""

from __future__ import annotations

import fcntl
import hashlib
import subprocess
import typing as t
from pathlib import Path

from ..harness import APT, LAB, LOCKS

HOST_IMAGE = "quorum-etcd-host"


def host_image(packages: t.Sequence[str]) -> str:
    """Return the image of a test host with these packages. Later runs reuse it, so no machine has to install them."""
    if not packages:
        return HOST_IMAGE
    script = f"{APT} {' '.join(packages)}"
    base_id = _podman("image", "inspect", "--format={{.Id}}", HOST_IMAGE)
    tag = f"packages-{hashlib.sha256((base_id + script).encode()).hexdigest()[:12]}"
    image, container = f"{HOST_IMAGE}:{tag}", f"{HOST_IMAGE}-{tag}"

    with (LOCKS / f"{container}.lock").open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not _podman("images", "--quiet", f"--filter=reference={image}"):
            options = ["--replace", f"--name={container}", "--network=host", "--privileged", "--pids-limit=-1"]
            limits = ["--ulimit=nofile=1024:1024", "--ulimit=nproc=1024:1024"]  # Podman's defaults may be too high
            try:
                _podman("run", *options, *limits, HOST_IMAGE, "sh", "-c", script)
                _podman("commit", "--quiet", container, image)
            finally:
                _podman("rm", "--force", "--ignore", "--time=0", container)
    return image


def save_etcd_image(version: str, directory: Path) -> None:
    """Write the image of an etcd release to the archive ``VERSION.tar``."""
    command = [str(LAB / "image"), "save", version, str(directory / f"{version}.tar"), f"lab.test/etcd:v{version}"]
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True)


def _podman(*arguments: str) -> str:
    return subprocess.run([LAB / "podman", *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
