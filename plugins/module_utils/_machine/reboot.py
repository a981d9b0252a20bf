# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect whether a machine needs a reboot or is being updated, and mark the servers that are drained for a reboot.

No other run starts a drained server before the machine has rebooted. The marker is a file in ``/run``, so the reboot
removes it.
"""

from __future__ import annotations

import contextlib
import errno
import os
import re
import time
import typing as t

from . import process as _process
from .files import inode_change_time, list_directory, read_text, remove_file, write_atomically

# After this time, the run that drained a server is assumed to have been killed, and another run may start the server.
DRAIN_EXPIRY_SECONDS = 3600.0

# The files that request a reboot on Debian and Ubuntu, on SUSE, and on systems with rpm-ostree.
_REBOOT_REQUEST_FILES = ("run/reboot-required", "run/reboot-needed", "run/ostree/staged-deployment")
# The Red Hat packages whose update makes dnf's needs-restarting ask for a reboot. Each package is listed with one of
# its files, whose ctime shows when the package was installed.
_RED_HAT_CORE_PACKAGES = {
    "glibc": "usr/lib64/libc.so.6",
    "systemd": "usr/lib/systemd/systemd",
    "dbus-broker": "usr/bin/dbus-broker-launch",
    "dbus-daemon": "usr/bin/dbus-daemon",
}
# The files that apt and dpkg lock while they work, and that rpm locks during a transaction of dnf, yum or zypper.
_PACKAGE_LOCK_FILES = (
    "var/lib/apt/lists/lock",
    "var/lib/dpkg/lock-frontend",
    "var/lib/dpkg/lock",
    "var/lib/rpm/.rpm.lock",
    "usr/lib/sysimage/rpm/.rpm.lock",
)
_BOOT_MARGIN_SECONDS = 60.0  # allows for the clock being set during the boot
_VERSION_PREFIX = re.compile(r"[\d.-]*")
_DEBIAN_RELEASE_WORDS = {"deb", "bpo"}  # words in Debian's kernel names that denote a release, not a flavor
_DRAIN_MARKER_DIRECTORY = "run/quorum.etcd"
# Linux gives this fixed inode number to the initial PID namespace, which does not belong to a container.
INITIAL_PID_NAMESPACE = str(0xEFFFFFFC)


def boot_id(root: str = "/") -> str:
    """Return the random ID that the kernel generates at each boot, or an empty string if it cannot be read."""
    return read_text(os.path.join(root, "proc/sys/kernel/random/boot_id")).strip()


def pid_namespace() -> str:
    """Return the inode number of this process's PID namespace, or an empty string if it is unknown."""
    try:
        return str(os.stat("/proc/self/ns/pid").st_ino)
    except OSError:
        return ""


def reboot_reasons(os_family: str, running: str, root: str = "/") -> tuple[str, ...]:
    """Return the reasons why the machine needs a reboot, as phrases for the user, or an empty tuple.

    ``running`` is the release of the running kernel. Kernel updates are ignored in a container, which runs the kernel
    of its host.
    """
    reasons = []
    booted = _process.init_start_time(root=os.path.join(root, "proc"))
    in_container = os.path.exists(os.path.join(root, "run/systemd/container"))
    if not in_container and _has_newer_kernel(running, booted, root):
        reasons.append("a newer kernel is installed")
    packages = set(read_text(os.path.join(root, "run/reboot-required.pkgs")).split())
    others = sorted(name for name in packages if not (reasons and name.startswith("linux-")))
    if any(os.path.exists(os.path.join(root, path)) for path in _REBOOT_REQUEST_FILES) and (
        others or not (reasons and packages)
    ):
        reasons.append(f"updates need it: {', '.join(others)}" if others else "updates need it")
    if os_family == "RedHat":
        updated = [
            name
            for name, path in _RED_HAT_CORE_PACKAGES.items()
            if inode_change_time(os.path.join(root, path)) > booted + _BOOT_MARGIN_SECONDS
        ]
        reasons += [f"updates need it: {', '.join(updated)}"] if updated else []
    return tuple(reasons)


def is_installing_packages(root: str = "/") -> bool | None:
    """Return whether a package manager holds one of its locks, or ``None`` if a lock cannot be tested."""
    answers = [_is_locked(os.path.join(root, path)) for path in _PACKAGE_LOCK_FILES]
    if any(answers):
        return True
    return None if None in answers else False


def _is_locked(path: str) -> bool | None:
    """Return whether another process has locked a file, or ``None`` if that is unknown.

    The lock is only tested, because holding it for a moment could make a package manager fail.
    """
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    except FileNotFoundError:
        return False
    except OSError:
        return None
    try:
        os.lockf(descriptor, os.F_TEST, 0)
    except OSError as error:
        return True if error.errno in (errno.EACCES, errno.EAGAIN) else None
    finally:
        os.close(descriptor)
    return False


def _has_newer_kernel(running: str, booted: float, root: str) -> bool:
    """Return whether a kernel update has been installed since ``booted``, in seconds since the epoch.

    A newer kernel that was already installed at boot does not count: the machine is configured to boot a different
    kernel.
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
    kind, version = _parse_kernel_release(running)
    for name, image in images.items():
        other, number = _parse_kernel_release(name)
        # Also check a module file, because an image on an EFI partition may carry the kernel's build time.
        files = (image, os.path.join(modules, name, "modules.builtin"))
        # New machines often install updates as soon as they have booted.
        since = booted + _BOOT_MARGIN_SECONDS if name == running else booted
        if (name == running or (other == kind and number > version)) and max(map(inode_change_time, files)) > since:
            return True
    return False


def _parse_kernel_release(release: str) -> tuple[tuple[str, ...], tuple[list[int], list[int]]]:
    """Split a kernel release such as ``6.1.0-18-cloud-amd64`` into its flavor and a comparable version.

    The flavor consists of the words in the name, here ``("cloud", "amd")``, except for ``deb`` and ``bpo``. The version
    has the numbers before and after the first letter, here ``([6, 1, 0, 18], [64])``.
    """
    numbers = t.cast("t.Match[str]", _VERSION_PREFIX.match(release)).group()
    rest = release[len(numbers) :]
    kind = tuple(word for word in re.findall("[a-z]+", rest) if word not in _DEBIAN_RELEASE_WORDS)
    return kind, (_integers(numbers), _integers(rest))


def _integers(text: str) -> list[int]:
    """Return all numbers that occur in a string, in order."""
    return [int(number) for number in re.findall(r"\d+", text)]


# --- Drained servers ---


def drained_until(service: str, root: str = "/") -> float:
    """Return when the drain marker of a service expires, in seconds since the epoch, or 0 if it is not drained."""
    with contextlib.suppress(ValueError):
        until = float(read_text(_drain_marker_path(service, root)))
        # A marker that expires too far in the future, because the clock was set back, is ignored.
        return until if time.time() < until <= time.time() + DRAIN_EXPIRY_SECONDS else 0.0
    return 0.0


def set_drained(service: str, away: bool, root: str = "/") -> None:
    """Write the drain marker ``/run/quorum.etcd/SERVICE.away`` if ``away`` is true, or else remove it.

    :raises OSError: the marker cannot be written or removed.
    """
    path = _drain_marker_path(service, root)
    if away:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        write_atomically(path, f"{int(time.time() + DRAIN_EXPIRY_SECONDS)}\n", 0o644)
    else:
        remove_file(path)


def _drain_marker_path(service: str, root: str) -> str:
    """Return the path ``run/quorum.etcd/SERVICE.away`` below ``root``."""
    return os.path.join(root, _DRAIN_MARKER_DIRECTORY, f"{service}.away")
