# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a machine needs a reboot, and the servers that are away for one.

A server that was stopped for a reboot is away: until the machine has booted, nobody else starts it. A file in /run says
so, which the reboot removes.
"""

from __future__ import annotations

import contextlib
import os
import re
import time
import typing as t

from . import process as _process
from .files import changed_at, list_directory, read_text, remove_file, write_whole

AWAY_LIMIT = 3600.0  # seconds, after which another run may start the server: the one that stopped it was killed

# Debian and Ubuntu, SUSE, and systems with rpm-ostree.
_REQUIRED = ("run/reboot-required", "run/reboot-needed", "run/ostree/staged-deployment")
# The packages of Red Hat's distributions after which dnf's needs-restarting asks for a reboot, each with one of its
# files: the time of the last change of its inode is when the package was installed.
_CORE = {
    "glibc": "usr/lib64/libc.so.6",
    "systemd": "usr/lib/systemd/systemd",
    "dbus-broker": "usr/bin/dbus-broker-launch",
    "dbus-daemon": "usr/bin/dbus-daemon",
}
_MARGIN = 60.0  # seconds; clocks are set while a machine boots
_NUMBERS = re.compile(r"[\d.-]*")
_RELEASES = {"deb", "bpo"}  # words in the names of Debian's kernels that are not those of another kind
_AWAY = "run/quorum.etcd"
MACHINE = str(0xEFFFFFFC)  # the first namespace of processes, which is no container's: a constant of Linux


def boot_id(root: str = "/") -> str:
    """A random ID that the kernel draws at each boot."""
    return read_text(os.path.join(root, "proc/sys/kernel/random/boot_id")).strip()


def pid_namespace() -> str:
    """The number of the namespace that has the processes of this machine or container; empty if it is unknown."""
    try:
        return str(os.stat("/proc/self/ns/pid").st_ino)
    except OSError:
        return ""


def reboot_reasons(os_family: str, running: str, root: str = "/") -> tuple[str, ...]:
    """Why the machine needs a reboot; empty if it does not. ``running`` is the release of its kernel.

    A container runs the kernel of its host.
    """
    reasons = []
    booted = _process.booted(root=os.path.join(root, "proc"))
    in_container = os.path.exists(os.path.join(root, "run/systemd/container"))
    if not in_container and _has_newer_kernel(running, booted, root):
        reasons.append("a newer kernel is installed")
    packages = set(read_text(os.path.join(root, "run/reboot-required.pkgs")).split())
    others = sorted(name for name in packages if not (reasons and name.startswith("linux-")))
    if any(os.path.exists(os.path.join(root, path)) for path in _REQUIRED) and (others or not (reasons and packages)):
        reasons.append(f"updates need it: {', '.join(others)}" if others else "updates need it")
    if os_family == "RedHat":
        updated = [name for name, path in _CORE.items() if changed_at(os.path.join(root, path)) > booted + _MARGIN]
        reasons += [f"updates need it: {', '.join(updated)}"] if updated else []
    return tuple(reasons)


def _has_newer_kernel(running: str, booted: float, root: str) -> bool:
    """Whether another kernel was installed since the machine has booted: a newer one of the same kind, or one under the
    name of the running one.

    Newer ones that were there already were not booted, as the machine is set to another one.
    """
    images = {
        name[len("vmlinuz-") :]: os.path.join(root, "boot", name)
        for name in list_directory(os.path.join(root, "boot"))
        if name.startswith("vmlinuz-")
    }
    modules = os.path.join(root, "lib/modules")
    for name in list_directory(modules):
        path = os.path.join(modules, name, "vmlinuz")
        if os.path.exists(path):
            images.setdefault(name, path)
    kind, version = _kernel(running)
    for name, image in images.items():
        other, number = _kernel(name)
        # A copy of the image on an EFI partition may have the time at which the kernel was built.
        files = (image, os.path.join(modules, name, "modules.builtin"))
        # New machines often install updates as soon as they have booted.
        since = booted + _MARGIN if name == running else booted
        if (name == running or (other == kind and number > version)) and max(map(changed_at, files)) > since:
            return True
    return False


def _kernel(release: str) -> tuple[tuple[str, ...], tuple[list[int], list[int]]]:
    """The kind of a kernel, such as that for clouds, and its version, from a name such as ``6.1.0-18-cloud-amd64``."""
    numbers = t.cast("t.Match[str]", _NUMBERS.match(release)).group()
    rest = release[len(numbers) :]
    kind = tuple(word for word in re.findall("[a-z]+", rest) if word not in _RELEASES)
    return kind, (_integers(numbers), _integers(rest))


def _integers(text: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", text)]


# --- Servers that are away ---


def away_until(service: str, root: str = "/") -> float:
    """Until when a server is away (epoch), 0 if it is not."""
    with contextlib.suppress(ValueError):
        until = float(read_text(_path(service, root)))
        # After a change of the clock, the limit counts from now.
        return until if time.time() < until <= time.time() + AWAY_LIMIT else 0.0
    return 0.0


def set_away(service: str, away: bool, root: str = "/") -> None:
    """Note that a server is away, or is back.

    :raises OSError: this is not possible.
    """
    path = _path(service, root)
    if away:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        write_whole(path, f"{int(time.time() + AWAY_LIMIT)}\n", 0o644)
    else:
        remove_file(path)


def _path(service: str, root: str) -> str:
    return os.path.join(root, _AWAY, f"{service}.away")
