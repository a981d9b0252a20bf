# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the kernel and the root disk of a Debian 12 machine for arm64, which QEMU emulates.

    python -m tests.lab.arm64_image

No arm64 program runs during the build, so this host needs no binfmt_misc. The packages are only unpacked, and this
module does the necessary part of their configuration. As a result, apt does not work on the machine.

If this host cannot run the machine, the last line of the output has the reason, and the exit status is 77.
"""

from __future__ import annotations

import fcntl
import hashlib
import inspect
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from .machine_image import IMAGES, SKIPPED_EXIT_STATUS, CannotBoot, Image, check_network_access

EMULATOR = "qemu-system-aarch64"

_HOST_PROGRAMS = (EMULATOR, "mmdebstrap", "mkfs.ext4", "ip", "ssh", "unshare")
# Without the package openssl, the machine also tests that the collection creates keys with ssh-keygen.
_PACKAGES = (
    *("base-files", "base-passwd", "bash", "coreutils", "dash", "findutils", "grep", "gzip", "libc-bin", "sed", "tar"),
    *("dbus", "hostname", "iproute2", "kmod", "mount", "passwd", "procps", "systemd", "systemd-sysv", "util-linux"),
    *("linux-image-cloud-arm64", "openssh-server", "python3"),
)
# Under emulation, each unnecessary service delays the boot by seconds.
_MASKED_UNITS = (
    *("getty.target", "ldconfig.service", "modprobe@.service", "systemd-firstboot.service", "systemd-logind.service"),
    *("systemd-modules-load.service", "systemd-udev-trigger.service", "systemd-udevd.service"),
)
_DISK_SIZE = "3G"
_BYTECODE_CACHE = Path(__file__).with_name("usercustomize.py")

# The kernel has the drivers for NVMe and ext4 built in, so only the network needs modules, and there is no initrd.
# The kernel's command line sets ADDRESS.
_NETWORK_UNIT = """\
[Unit]
Before=network.target
Wants=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/sbin/insmod /lib/modules/%v/kernel/drivers/virtio/virtio.ko
ExecStart=/sbin/insmod /lib/modules/%v/kernel/drivers/virtio/virtio_ring.ko
ExecStart=/sbin/insmod /lib/modules/%v/kernel/drivers/virtio/virtio_mmio.ko
ExecStart=/sbin/insmod /lib/modules/%v/kernel/net/core/failover.ko
ExecStart=/sbin/insmod /lib/modules/%v/kernel/drivers/net/net_failover.ko
ExecStart=/sbin/insmod /lib/modules/%v/kernel/drivers/net/virtio_net.ko
ExecStart=/bin/ip address add ${ADDRESS} dev eth0
ExecStart=/bin/ip link set eth0 up
"""

_FILES = {
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/machine-id": "",
    "etc/resolv.conf": "",
    "etc/ssh/sshd_config": "AddressFamily inet\nLoginGraceTime 0\nSubsystem sftp internal-sftp\n",
    "etc/sysusers.d/sshd.conf": "u sshd - - /run/sshd\n",
    "etc/systemd/system.conf.d/lab.conf": "[Manager]\nDefaultTimeoutStartSec=15min\n",
    "etc/systemd/system/lab-network.service": _NETWORK_UNIT,
    "etc/systemd/system/multi-user.target.d/lab.conf": "[Unit]\nWants=lab-network.service ssh.service\n",
}
# The scripts of the packages would create these files and directories.
_TEMPLATES = {
    "etc/group": "usr/share/base-passwd/group.master",
    "etc/nsswitch.conf": "usr/share/libc-bin/nsswitch.conf",
    "etc/passwd": "usr/share/base-passwd/passwd.master",
}
_DIRECTORIES = ("opt", "usr/local/bin", "usr/local/sbin", "var/cache/compiled")


def prepare_image() -> Image:
    """Return the image, and build it first if it is missing.

    :raises CannotBoot: this host cannot boot the image.
    """
    missing = [program for program in _HOST_PROGRAMS if shutil.which(program) is None]
    if missing:
        raise CannotBoot(f"programs are missing: {', '.join(missing)}; run tests/lab/up --emulator")
    check_network_access()
    image = Image(IMAGES / f"arm64-{_recipe_digest()}")
    IMAGES.mkdir(parents=True, exist_ok=True)
    with (IMAGES / "arm64.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not image.directory.exists():
            unfinished = Image(IMAGES / "arm64-unfinished")
            shutil.rmtree(unfinished.directory, ignore_errors=True)
            _build(unfinished)
            unfinished.directory.rename(image.directory)
    return image


def _recipe_digest() -> str:
    steps = [inspect.getsource(step) for step in (_build, _unpack_debian, _configure)]
    recipe = (
        _PACKAGES,
        _MASKED_UNITS,
        _DISK_SIZE,
        _FILES,
        _TEMPLATES,
        _DIRECTORIES,
        _BYTECODE_CACHE.read_text(),
        steps,
    )
    return hashlib.sha256(repr(recipe).encode()).hexdigest()[:12]


def _build(image: Image) -> None:
    print("lab: building the kernel and the disk of the arm64 machine", flush=True)
    root = image.directory / "root"
    root.mkdir(parents=True)
    _unpack_debian(root)
    (kernel,) = root.glob("boot/vmlinuz-*")
    kernel.rename(image.kernel)
    for key in (image.ssh_key, root / "etc/ssh/ssh_host_ed25519_key"):
        _run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "quorum-etcd-lab", "-f", key)
    _configure(root, image.ssh_key.with_suffix(".pub").read_text())
    _run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", "-d", root, image.disk, _DISK_SIZE)
    shutil.rmtree(root)


def _unpack_debian(root: Path) -> None:
    merge_usr = 'for name in bin lib sbin; do mkdir -p "$1/usr/$name" && ln -s "usr/$name" "$1/$name"; done'
    _run(
        *("mmdebstrap", "--variant=extract", "--architectures=arm64", f"--include={','.join(_PACKAGES)}"),
        *("--aptopt=Acquire::Retries 5", f"--setup-hook={merge_usr}"),
        *("bookworm", root, "http://deb.debian.org/debian"),
    )


def _configure(root: Path, public_key: str) -> None:
    files = {
        **_FILES,
        **{name: (root / template).read_text() for name, template in _TEMPLATES.items()},
        "root/.ssh/authorized_keys": public_key,
        "usr/lib/python3/dist-packages/usercustomize.py": _BYTECODE_CACHE.read_text(),
    }
    for name, content in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(content)
    for name in _DIRECTORIES:
        (root / name).mkdir(parents=True, exist_ok=True)
    for unit in _MASKED_UNITS:
        (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
    # Bytecode does not depend on the architecture, and the emulated CPU would take long to compile it.
    library = root / "usr/lib/python{}.{}".format(*sys.version_info)
    if library.exists():
        _run(sys.executable, "-m", "compileall", "-qq", "-x", "sitecustomize", "-s", root, "-p", "/", library)


def _run(*command: str | Path) -> None:
    subprocess.run(command, umask=0o022, check=True)


def main() -> t.NoReturn:
    try:
        prepare_image()
    except CannotBoot as reason:
        print(reason)
        sys.exit(SKIPPED_EXIT_STATUS)
    sys.exit(0)


if __name__ == "__main__":
    main()
