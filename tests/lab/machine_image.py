# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the kernel and the root disk of the test machines, and check that this host can boot them.

    python -m tests.lab.machine_image

The kernel is Debian's ``user-mode-linux``, which runs as an ordinary process. The disk contains Debian 12 with systemd,
sshd and Debian's SELinux policy. Both are kept in ``IMAGES``, and are built again when their recipe changes.

If this host cannot boot the kernel, the last line of the output has the reason, and the exit status is 77.
"""

from __future__ import annotations

import contextlib
import dataclasses
import fcntl
import hashlib
import inspect
import os
import platform
import shutil
import signal
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

IMAGES = Path("/var/lib/quorum-etcd-lab/machines")
"""Beside the images of the containers, which all checkouts also share."""
SKIPPED_EXIT_STATUS = 77

_SUITE = "bookworm"
_HOST_PROGRAMS = ("mmdebstrap", "mkfs.ext4", "debugfs", "ip", "ssh", "unshare")
_PACKAGES = (
    *("systemd", "systemd-sysv", "dbus", "udev", "e2fsprogs", "iproute2", "procps"),
    *("openssh-server", "ca-certificates", "python3", "selinux-policy-default", "user-mode-linux"),
)
_EXCLUDED_PATHS = ("/usr/share/doc/*", "/usr/share/locale/*", "/usr/share/man/*", "/usr/lib/uml/*")
_MASKED_UNITS = (
    *("apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "e2scrub_all.timer", "fstrim.timer"),
    *("e2scrub_reap.service", "getty.target", "modprobe@.service", "systemd-modules-load.service"),
)
_DISK_SIZE = "3G"
_PROBE_TIMEOUT_SECONDS = 180
_SHARED_MEMORY = Path("/dev/shm")
_MEMORY_OF_ALL_MACHINES_BYTES = 3 << 30

# The kernel's command line sets ADDRESS.
_NETWORK_UNIT = """\
[Unit]
Before=network.target
Wants=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/ip address add ${ADDRESS} dev vec0
ExecStart=/bin/ip link set vec0 up

[Install]
WantedBy=multi-user.target
"""

# Linux writes dirty pages back after 30 s, which would hide a missing fsync() on a slow host.
_NO_WRITEBACK = """\
vm.dirty_expire_centisecs = 720000
vm.dirty_background_ratio = 60
vm.dirty_ratio = 80
"""

# The kernel reboots by executing its argv[0] again, and then cannot open the TAP device that it has left open.
_BOOT_LOADER = """\
#!{python} -IS
import os, sys
os.closerange(3, 1024)
os.execv({kernel!r}, sys.argv)
"""

_FILES = {
    "etc/fstab": "",
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/resolv.conf": "",
    "etc/ssh/sshd_config.d/lab.conf": "UseDNS no\nAddressFamily inet\nLoginGraceTime 0\n",
    "etc/sysctl.d/lab.conf": _NO_WRITEBACK,
    "etc/systemd/system.conf.d/lab.conf": "[Manager]\nDefaultTimeoutStartSec=15min\n",
    "etc/systemd/system/lab-network.service": _NETWORK_UNIT,
}


class CannotBoot(Exception):
    """This host cannot run the test machines. The message has the reason."""


@dataclasses.dataclass(frozen=True)
class Image:
    """The files from which test machines are created."""

    directory: Path

    @property
    def kernel(self) -> Path:
        return self.directory / "linux"

    @property
    def disk(self) -> Path:
        return self.directory / "root.ext4"

    @property
    def ssh_key(self) -> Path:
        return self.directory / "id"


def prepare_image() -> Image:
    """Return the image, and build it first if it is missing.

    :raises CannotBoot: this host cannot boot the image.
    """
    _check_host()
    image = Image(IMAGES / f"machine-{_recipe_digest()}")
    IMAGES.mkdir(parents=True, exist_ok=True)
    with (IMAGES / "machine.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not image.directory.exists():
            unfinished = Image(IMAGES / "machine-unfinished")
            shutil.rmtree(unfinished.directory, ignore_errors=True)
            _build(unfinished)
            unfinished.directory.rename(image.directory)
    _check_kernel(image)
    return image


def kernel_command(image: Image, runtime_directory: Path) -> list[str]:
    """Write a boot loader, and return the start of the command that boots the kernel with its console on stdout."""
    boot_loader = runtime_directory / "boot"
    boot_loader.write_text(_BOOT_LOADER.format(python=os.path.realpath(sys.executable), kernel=str(image.kernel)))
    boot_loader.chmod(0o700)
    memory_directory = _SHARED_MEMORY if _has_room_for_memory(_SHARED_MEMORY) else runtime_directory
    return [
        *("env", f"TMPDIR={memory_directory}", "setpriv", "--pdeathsig=TERM", "--", str(boot_loader)),
        *(f"uml_dir={runtime_directory}", "umid=uml", "root=/dev/ubda"),
        *("console=tty0", "con=null", "con0=null,fd:1", "ssl=null"),
    ]


def _has_room_for_memory(directory: Path) -> bool:
    """Return whether kernels can keep their memory in a directory. In containers, /dev/shm is small and noexec."""
    is_executable = not os.statvfs(directory).f_flag & os.ST_NOEXEC
    return is_executable and shutil.disk_usage(directory).free >= _MEMORY_OF_ALL_MACHINES_BYTES


def kill_kernel(process: subprocess.Popen[bytes]) -> None:
    """Kill a kernel that leads its own process group, together with the processes that it runs."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def _check_host() -> None:
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        raise CannotBoot("user-mode-linux needs Linux on x86-64")
    missing = [program for program in _HOST_PROGRAMS if shutil.which(program) is None]
    if missing:
        raise CannotBoot(f"programs are missing: {', '.join(missing)}; run tests/lab/up")
    check_network_access()


def check_network_access() -> None:
    """Check that this process may create the network of the test machines.

    :raises CannotBoot: the process is not root, or cannot create TAP devices.
    """
    if os.geteuid() != 0:
        raise CannotBoot("test machines need root")
    command = ["unshare", "--mount", "--net", "ip", "tuntap", "add", "tap0", "mode", "tap"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise CannotBoot(f"no TAP device can be created in a network namespace: {' '.join(result.stderr.split())}")


def _check_kernel(image: Image) -> None:
    """Boot the kernel with a program instead of systemd.

    The kernel needs ptrace(), and version 6.1 fails on CPUs with larger register sets than it knows.
    """
    with tempfile.TemporaryDirectory(prefix="quorum-etcd-") as directory:
        console = Path(directory, "console")
        options = [f"ubd0rc={image.disk}", "ro", "mem=64M", "quiet", "init=/bin/uname", "--", "--operating-system"]
        with console.open("wb") as output:
            process = subprocess.Popen(
                [*kernel_command(image, Path(directory)), *options],
                cwd=directory,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        try:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(_PROBE_TIMEOUT_SECONDS)
        finally:
            kill_kernel(process)
        text = console.read_text(errors="replace")
    if "GNU/Linux" not in text:
        print(text)
        lines = [line.strip() for line in text.splitlines() if line.strip()] or ["it printed nothing"]
        reason = next((line for line in lines if "ptrace" in line or "panic" in line), lines[-1])
        raise CannotBoot(f"user-mode-linux does not boot on this host: {reason}")


def _recipe_digest() -> str:
    steps = [inspect.getsource(step) for step in (_build, _install_debian, _configure)]
    recipe = (_SUITE, _PACKAGES, _EXCLUDED_PATHS, _MASKED_UNITS, _DISK_SIZE, _FILES, steps)
    return hashlib.sha256(repr(recipe).encode()).hexdigest()[:12]


def _build(image: Image) -> None:
    print("lab: building the kernel and the disk of the test machines", flush=True)
    root = image.directory / "root"
    root.mkdir(parents=True)
    _install_debian(root)
    shutil.move(root / "usr/bin/linux.uml", image.kernel)
    _run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "quorum-etcd-lab", "-f", image.ssh_key)
    _configure(root, image.ssh_key.with_suffix(".pub").read_text())
    # Without lazy initialization, the kernel does not write to the disk in the background.
    _run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", "-d", root, image.disk, _DISK_SIZE)
    shutil.rmtree(root)


def _install_debian(root: Path) -> None:
    _run(
        # In a mount namespace, a killed build leaves no mounts below the directory that the next build removes.
        *("unshare", "--mount", "mmdebstrap", "--variant=essential", f"--include={','.join(_PACKAGES)}"),
        *("--aptopt=Acquire::Retries 5", "--dpkgopt=force-unsafe-io"),
        *(f"--dpkgopt=path-exclude={path}" for path in _EXCLUDED_PATHS),
        _SUITE,
        root,
        *_debian_sources(),
    )


def _debian_sources() -> list[Path]:
    """Return this host's APT sources if they have the suite. Without sources, mmdebstrap uses Debian's mirror."""
    for path in (Path("/etc/apt/sources.list.d/debian.sources"), Path("/etc/apt/sources.list")):
        lines = path.read_text().splitlines() if path.exists() else []
        if any(_SUITE in line.partition("#")[0].split() for line in lines):
            return [path]
    return []


def _configure(root: Path, public_key: str) -> None:
    for name, content in {**_FILES, "root/.ssh/authorized_keys": public_key}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(content)
    _run("chroot", root, "systemctl", "--quiet", "enable", "lab-network.service")
    _run("chroot", root, "systemctl", "--quiet", "mask", *_MASKED_UNITS)
    label = ("setfiles", "-m", "-F", "-e", "/proc", "/etc/selinux/default/contexts/files/file_contexts", "/")
    _run("unshare", f"--mount-proc={root}/proc", "chroot", root, *label)


def _run(*command: str | Path) -> None:
    """Run a command, and print its output only if it fails."""
    result = subprocess.run(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, umask=0o022, check=False
    )
    if result.returncode != 0:
        print(result.stdout)
    result.check_returncode()


def main() -> t.NoReturn:
    try:
        prepare_image()
    except CannotBoot as reason:
        print(reason)
        sys.exit(SKIPPED_EXIT_STATUS)
    sys.exit(0)


if __name__ == "__main__":
    main()
