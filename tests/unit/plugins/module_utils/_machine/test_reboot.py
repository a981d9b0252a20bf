# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a machine is found to need a reboot."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.module_utils._machine.reboot import (
    drained_until,
    is_installing_packages,
    reboot_reasons,
    set_drained,
)

HOUR = 3600
HOLD_LOCK = """
import fcntl, sys
with open(sys.argv[1], "w") as file:
    fcntl.lockf(file, fcntl.LOCK_EX)
    print("locked")
    sys.stdin.read()
"""


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the root of a fake machine whose boot time is an hour ahead, so that its files predate the boot."""
    (tmp_path / "run/systemd").mkdir(parents=True)
    (tmp_path / "boot").mkdir()
    _boot(monkeypatch, time.time() + HOUR)
    return tmp_path


def _boot(monkeypatch: pytest.MonkeyPatch, moment: float) -> None:
    monkeypatch.setattr(_process, "init_start_time", lambda **_options: moment)


def boot(machine: Path, monkeypatch: pytest.MonkeyPatch, *kernels: str) -> None:
    """Boot with these kernels. Files that are written afterwards are newer."""
    install(machine, *kernels)
    last = machine / "run/last"
    last.touch()
    moment = last.stat().st_ctime
    while last.stat().st_ctime <= moment:
        last.touch()
    _boot(monkeypatch, moment)


def install(machine: Path, *kernels: str) -> None:
    for kernel in kernels:
        (machine / "boot" / f"vmlinuz-{kernel}").touch()


NEWER = [
    ("6.1.0-18-amd64", "6.1.0-20-amd64"),
    ("6.1.0-9-amd64", "6.1.0-10-amd64"),
    ("6.1.0-18-cloud-amd64", "6.1.0-20-cloud-amd64"),
    ("6.12.43+deb13-amd64", "6.12.48+deb13-amd64"),
    ("6.1.0-18-amd64", "6.5.0-0.deb12.4-amd64"),
    ("5.15.0-91-generic", "5.15.0-101-generic"),
    ("5.14.0-362.el9.x86_64", "5.14.0-362.8.1.el9_3.x86_64"),
    ("5.14.0-362.8.1.el9_3.x86_64", "5.14.0-427.13.1.el9_4.x86_64"),
    ("6.4.0-150600.21-default", "6.4.0-150600.23.7-default"),
    ("6.5.6-300.fc39.x86_64", "6.5.10-200.fc39.x86_64"),
    ("6.6.8-arch1-1", "6.6.8-arch2-1"),
]
OTHERS = [
    ("6.1.0-18-amd64", "6.1.0-20-cloud-amd64"),
    ("6.1.0-18-amd64", "6.1.0-20-rt-amd64"),
    ("5.14.0-362.8.1.el9_3.x86_64", "5.15.0-200.131.27.el9uek.x86_64"),
    ("5.14.0-362.8.1.el9_3.x86_64", "5.14.0-427.13.1.el9_4.x86_64+debug"),
    ("5.14.0-362.8.1.el9_3.x86_64", "0-rescue-8be2a3c4d5e6f708192a3b4c5d6e7f80"),
]


def needs_reboot_for_kernel(os_family: str, running: str, machine: Path) -> bool:
    return ["kernel" in reason for reason in reboot_reasons(os_family, running, str(machine))] == [True]


@pytest.mark.parametrize(("running", "other"), NEWER)
def test_a_newer_kernel_of_the_same_flavor_needs_a_reboot(
    machine: Path, monkeypatch: pytest.MonkeyPatch, running: str, other: str
) -> None:
    boot(machine, monkeypatch, running)
    install(machine, other)
    assert needs_reboot_for_kernel("Debian", running, machine)
    boot(machine, monkeypatch)
    assert reboot_reasons("Debian", other, str(machine)) == ()


def test_a_kernel_that_was_installed_before_the_boot_needs_no_reboot(
    machine: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """GRUB is set to an older one, since the newer one has a bug. It would reboot at every run."""
    boot(machine, monkeypatch, "6.1.0-18-amd64", "6.1.0-20-amd64")
    assert reboot_reasons("Debian", "6.1.0-18-amd64", str(machine)) == ()
    install(machine, "6.1.0-21-amd64")
    assert needs_reboot_for_kernel("Debian", "6.1.0-18-amd64", machine)


def test_a_new_kernel_on_an_efi_partition_has_an_old_time(machine: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    boot(machine, monkeypatch, "6.12.1-1-default", "6.12.2-1-default")
    (machine / "lib/modules/6.12.2-1-default").mkdir(parents=True)
    (machine / "lib/modules/6.12.2-1-default/modules.builtin").touch()
    assert needs_reboot_for_kernel("Suse", "6.12.1-1-default", machine)


@pytest.mark.parametrize(("running", "other"), OTHERS)
def test_another_kind_of_kernel_is_not_newer(
    machine: Path, monkeypatch: pytest.MonkeyPatch, running: str, other: str
) -> None:
    boot(machine, monkeypatch, running)
    install(machine, other)
    assert reboot_reasons("Debian", running, str(machine)) == ()


def test_a_kernel_is_found_by_its_modules_directory(machine: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    boot(machine, monkeypatch)
    for release in ("6.4.1-1-default", "6.4.2-1-default"):
        (machine / "lib/modules" / release).mkdir(parents=True)
    assert reboot_reasons("Suse", "6.4.1-1-default", str(machine)) == (), "one was removed and left its directory"
    (machine / "lib/modules/6.4.2-1-default/vmlinuz").touch()
    assert needs_reboot_for_kernel("Suse", "6.4.1-1-default", machine)


def test_a_kernel_that_was_replaced_under_its_name_needs_a_reboot(
    machine: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    install(machine, "6.1.0-18-amd64")
    _boot(monkeypatch, time.time() - HOUR)
    assert needs_reboot_for_kernel("Debian", "6.1.0-18-amd64", machine)


def test_a_container_has_no_kernel(machine: Path) -> None:
    install(machine, "6.1.0-18-amd64", "6.1.0-20-amd64")
    (machine / "run/systemd/container").write_text("lxc")
    assert reboot_reasons("Debian", "6.1.0-18-amd64", str(machine)) == ()


@pytest.mark.parametrize(
    ("packages", "kernels", "reasons"),
    [
        ("", (), "[^:;]+"),
        ("libc6\ndbus\nlibc6\n", (), "[^:;]+: dbus, libc6"),
        ("linux-image-6.1.0-20-amd64\n", (), "[^:;]+: linux-image-6.1.0-20-amd64"),
        ("linux-image-6.1.0-20-amd64\n", ("6.1.0-20-amd64",), "[^:;]*kernel[^:;]*"),
        ("linux-image-6.1.0-20-amd64\nlibc6\n", ("6.1.0-20-amd64",), "[^:;]*kernel[^:;]*; [^:;]+: libc6"),
    ],
)
def test_debians_reboot_required_file_is_read(
    machine: Path,
    monkeypatch: pytest.MonkeyPatch,
    packages: str,
    kernels: t.Sequence[str],
    reasons: str,
) -> None:
    boot(machine, monkeypatch, "6.1.0-18-amd64")
    install(machine, *kernels)
    (machine / "run/reboot-required").touch()
    (machine / "run/reboot-required.pkgs").write_text(packages)
    assert re.fullmatch(reasons, "; ".join(reboot_reasons("Debian", "6.1.0-18-amd64", str(machine))))


def test_updated_core_packages_of_red_hat_need_a_reboot(machine: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("usr/lib64/libc.so.6", "usr/lib/systemd/systemd"):
        (machine / name).parent.mkdir(parents=True, exist_ok=True)
        (machine / name).touch()
        os.utime(machine / name, (1, 1))  # packages keep the time at which they were built
    assert reboot_reasons("RedHat", "5.14.0", str(machine)) == ()
    _boot(monkeypatch, time.time() - HOUR)
    assert [reason.endswith(": glibc, systemd") for reason in reboot_reasons("RedHat", "5.14.0", str(machine))] == [
        True
    ]


@pytest.mark.parametrize("name", ["var/lib/dpkg/lock-frontend", "usr/lib/sysimage/rpm/.rpm.lock"])
def test_packages_are_being_installed_only_while_a_lock_is_held(tmp_path: Path, name: str) -> None:
    assert is_installing_packages(str(tmp_path)) is False
    (tmp_path / name).parent.mkdir(parents=True)
    command = [sys.executable, "-u", "-c", HOLD_LOCK, str(tmp_path / name)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as package_manager:
        assert package_manager.stdout is not None
        package_manager.stdout.readline()
        assert is_installing_packages(str(tmp_path)) is True
    assert is_installing_packages(str(tmp_path)) is False


def test_a_lock_that_cannot_be_opened_is_unknown(tmp_path: Path) -> None:
    (tmp_path / "var/lib/dpkg").mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/lock").symlink_to("lock")  # unlike a file mode, a loop also stops root
    assert is_installing_packages(str(tmp_path)) is None


def test_a_server_stays_drained_for_an_hour_at_most(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    root = str(tmp_path)
    assert drained_until("etcd", root) == 0
    set_drained("etcd", True, root)
    now = time.time()
    assert now < drained_until("etcd", root) <= now + HOUR
    assert drained_until("etcd-green", root) == 0
    for later in (HOUR + 1, -HOUR):  # also if the clock was set back
        monkeypatch.setattr(time, "time", lambda later=later: now + later)
        assert drained_until("etcd", root) == 0
    monkeypatch.undo()
    for _again in range(2):
        set_drained("etcd", False, root)
        assert drained_until("etcd", root) == 0
