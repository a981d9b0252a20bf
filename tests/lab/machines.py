# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test machines that have their own kernel, page cache, clock and disks; see ``machine_image`` and ``arm64_image``.

A ``Machine`` is a ``Host`` of the system tests, so ``Cluster`` and ``Writer`` work with it. A power cut kills the
kernel: everything that the machine has not written to its disks is lost. The disks have no write cache of their own.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.lab.arm64_image import EMULATOR
from ansible_collections.quorum.etcd.tests.lab.machine_image import Image, kernel_command, kill_kernel
from ansible_collections.quorum.etcd.tests.system.harness import (
    DIE_WITH_PARENT,
    ROOT,
    Cluster,
    Host,
    Playbook,
    Run,
    eventually,
    ssh_directory,
    ssh_options,
)

BOOT_TIMEOUT_SECONDS = 900.0
PLAYBOOK_TIMEOUT_SECONDS = 1200.0
DATA_DEVICE = "/dev/ubdb"

_NETWORK = "10.80.0"
_CLONE_NEWNET = 0x40000000
_KEEPALIVE = ("-oServerAliveInterval=5", "-oServerAliveCountMax=60")
_DATA_DISK_SIZE = "600M"
# Only needed to mount a data disk, and to shut down. Without them, a machine boots in half the time.
_OPTIONAL_SERVICES = ("systemd-udevd", "systemd-udev-trigger", "systemd-logind")

_HALT_WHEN_REPLACED = """
import ctypes, os, sys
IN_MOVED_TO, LINUX_REBOOT_CMD_POWER_OFF = 0x80, 0x4321FEDC
path, armed = sys.argv[1:]
libc, inode = ctypes.CDLL(None), os.lstat(path).st_ino
events = libc.inotify_init()
assert libc.inotify_add_watch(events, os.path.dirname(path).encode(), IN_MOVED_TO) >= 0
os.nice(-20)
open(armed, "w").close()
while os.lstat(path).st_ino == inode:
    os.read(events, 4096)
libc.reboot(LINUX_REBOOT_CMD_POWER_OFF)
"""


class Machine(Host):
    """A machine with SELinux in enforcing mode. ``directory`` has its disks, and ``console`` the kernel's output."""

    def __init__(self, lab: str, number: int, image: Image, directory: Path, console: Path) -> None:
        super().__init__(lab, f"etcd{number}", f"{_NETWORK}.{10 + number}")
        self.root_disk = directory / "root.ext4"
        self.data_disk: Path | None = None
        """The file that the machine has as ``DATA_DEVICE`` from its next power-on."""
        self.is_data_disk_read_only = False
        self.is_minimal = True
        self._number = number
        self.image = image
        self._directory = directory
        self._console = console
        self._kernel: subprocess.Popen[bytes] | None = None
        directory.mkdir()
        _copy_sparse(image.disk, self.root_disk)

    def add_data_disk(self) -> None:
        """Create a second disk with an empty ext4 file system."""
        self.data_disk, self.is_minimal = self._directory / "data.ext4", False
        subprocess.run(["mkfs.ext4", "-q", "-m0", self.data_disk, _DATA_DISK_SIZE], check=True)

    def power_on(self) -> None:
        """Start the kernel, and do not wait for the boot."""
        assert self._kernel is None, f"{self.name} is already on"
        shutil.rmtree(self._directory / "uml", ignore_errors=True)
        with self._console.open("ab") as console:
            self._kernel = subprocess.Popen(
                self._boot_command(),
                cwd=self._directory,
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )

    def _boot_command(self) -> list[str]:
        options = [
            *kernel_command(self.image, self._directory),
            *(f"ubd0={self.root_disk}", "rw", "mem=1G", "enforcing=1", "quiet", "net.ifnames=0"),
            f"vec0:transport=tap,ifname=tap{self._number},mac=02:00:00:00:00:{self._number:02x},depth=64,gro=1",
            *self._identity_options(),
        ]
        if self.data_disk is not None:
            options.append(f"ubd1{'r' if self.is_data_disk_read_only else ''}={self.data_disk}")
        if self.is_minimal:
            options += [f"systemd.mask={service}.service" for service in _OPTIONAL_SERVICES]
        return options

    def _identity_options(self) -> list[str]:
        return [
            f"systemd.setenv=ADDRESS={self.address}/24",
            f"systemd.hostname={self.name}",
            f"systemd.machine_id={self._number:032x}",
        ]

    def wait_for_ssh(self) -> None:
        """Wait until the machine accepts logins.

        :raises AssertionError: the kernel has exited.
        """

        def accepts_logins() -> bool:
            assert self._running_kernel.poll() is None, f"{self.name} has crashed, see {self._console}"
            return self.run("echo yes", check=False) == "yes\n"

        eventually(accepts_logins, f"{self.name} accepts logins, see {self._console}", BOOT_TIMEOUT_SECONDS)

    def kill(self) -> None:
        """Kill the kernel without any delay, to stop several machines at the same moment before ``cut_power``."""
        os.killpg(self._running_kernel.pid, signal.SIGKILL)

    def cut_power(self) -> None:
        """Kill the machine, unless it is off, and close the SSH connections that the tests keep open to it."""
        if self._kernel is None:
            return
        kill_kernel(self._kernel)
        group = self._kernel.pid
        eventually(lambda: not _processes_in_group(group), f"{self.name} has released its disks and its TAP device")
        self._kernel = None
        _close_connection(ssh_directory(self.lab) / f"test-{self.address}")

    @contextlib.contextmanager
    def power_cut_when_replaced(self, path: str) -> t.Iterator[None]:
        """Halt the kernel without a sync as soon as a file is replaced. Then ``is_halted`` is true.

        The machine halts itself, because a signal from the host would come too late for a precise moment.
        """
        armed = "/run/power-cut-armed"
        watcher = self.start(shlex.join(["python3", "-c", _HALT_WHEN_REPLACED, path, armed]))
        try:
            eventually(lambda: self.run(f"rm -v {armed}", check=False), f"{self.name} watches {path}")
            yield
        finally:
            watcher.kill()
            watcher.wait()

    @property
    def is_halted(self) -> bool:
        return self._kernel is None or self._kernel.poll() is not None

    def shut_down(self) -> None:
        """Shut the machine down cleanly, and wait until it is off."""
        watcher = self.start("systemctl poweroff")
        eventually(lambda: self.is_halted, f"{self.name} shuts down, see {self._console}", BOOT_TIMEOUT_SECONDS)
        self.cut_power()
        watcher.kill()
        watcher.wait()

    def reboot(self) -> None:
        """Shut the machine down, turn it on again, and wait until it accepts logins."""
        self.shut_down()
        boot(self)

    def boot_id(self) -> str:
        return self.run("cat /proc/sys/kernel/random/boot_id")

    def cpu_seconds(self) -> float:
        """Return the CPU time of the kernel, which measures the machine's progress regardless of the host's load."""
        user_ticks, system_ticks = _stat_fields(self._running_kernel.pid)[11:13]
        return (int(user_ticks) + int(system_ticks)) / os.sysconf("SC_CLK_TCK")

    def copy_root_disk(self, target: Path) -> None:
        """Copy the root disk as a power cut would leave it now. The machine is paused during the copy."""
        # The kernel traces the machine's programs, and would take a signal to one of them for a fault.
        pids = [pid for pid in _processes_in_group(self._running_kernel.pid) if not _is_traced(pid)]
        try:
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            eventually(lambda: all(_stat_fields(pid)[0] == "T" for pid in pids), f"{self.name} is paused")
            _copy_sparse(self.root_disk, target)
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    @property
    def _running_kernel(self) -> subprocess.Popen[bytes]:
        assert self._kernel is not None, f"{self.name} is off"
        return self._kernel

    def _ssh(self, command: str) -> list[str]:
        options = (*ssh_options(self.lab), *_KEEPALIVE, "-oConnectTimeout=180", f"-i{self.image.ssh_key}")
        return ["ssh", *options, f"root@{self.address}", command]


class Arm64Machine(Machine):
    """A machine that QEMU emulates. The machine has neither SELinux nor a data disk."""

    def _boot_command(self) -> list[str]:
        kernel_options = ["root=/dev/nvme0n1", "rootwait", "rw", "console=ttyAMA0", "mitigations=off", "panic=-1"]
        return [
            *(*DIE_WITH_PARENT, EMULATOR, "-machine", "virt", "-cpu", "cortex-a72", "-smp", "2", "-m", "2G"),
            *("-nodefaults", "-no-reboot", "-display", "none", "-serial", "stdio"),
            *("-kernel", str(self.image.kernel), "-append", " ".join([*kernel_options, *self._identity_options()])),
            *("-drive", f"id=root,if=none,format=raw,file={self.root_disk}", "-device", "nvme,drive=root,serial=root"),
            *("-netdev", f"tap,id=lab,ifname=tap{self._number},script=no,downscript=no"),
            *("-device", f"virtio-net-device,netdev=lab,mac=02:00:00:00:00:{self._number:02x}"),
        ]


class MachineCluster(Cluster):
    """A cluster of all these machines, with timeouts that suit a kernel that runs as a process on a busy host."""

    def __init__(self, hosts: t.Mapping[str, Machine], directory: Path, variables: t.Mapping[str, t.Any]) -> None:
        timeouts = {"etcd_start_timeout": 600, "etcd_gate_timeout": 600}
        super().__init__(hosts, len(hosts), directory, {**timeouts, **variables})
        self.machines = hosts
        self.ansible_settings = {
            "ANSIBLE_PRIVATE_KEY_FILE": str(next(iter(hosts.values())).image.ssh_key),
            "ANSIBLE_TIMEOUT": "180",
            # Without keepalives, ssh would wait for hours for a machine that has lost power.
            "ANSIBLE_SSH_COMMON_ARGS": " ".join(_KEEPALIVE),
        }

    def play(
        self, playbook: str | t.Sequence[t.Any], *options: str, fails: bool | None = False, **variables: t.Any
    ) -> Run:
        """Run a playbook like ``Cluster.play``, but allow it ``PLAYBOOK_TIMEOUT_SECONDS``."""
        with self.start(playbook, *options, **variables) as started:
            run = finish(started)
        if fails is not None:
            assert (run.code != 0) == fails, f"the playbook {'succeeded' if fails else 'failed'}: {run.messages}"
        self._start_first_snapshots(run)
        return run


def finish(playbook: Playbook) -> Run:
    """Wait until a playbook has ended, and return its result.

    :raises subprocess.TimeoutExpired: the playbook hangs.
    """
    began = time.monotonic()
    with contextlib.suppress(subprocess.TimeoutExpired):  # Playbook.wait reports that, with the output
        playbook.process.wait(PLAYBOOK_TIMEOUT_SECONDS)
    print(f"waited {time.monotonic() - began:.0f} s for the playbook")
    return playbook.wait()


@contextlib.contextmanager
def machines(
    image: Image, count: int, log_directory: Path, kind: type[Machine] = Machine
) -> t.Iterator[dict[str, Machine]]:
    """Create machines ``etcd1`` and so on, which are off, and a mirror of etcd releases. Remove them in the end.

    Meanwhile, the calling thread and the processes that it starts are in the machines' network namespace.
    """
    lab = f"machines-{os.getpid()}"
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorum-etcd-")))
        stack.enter_context(_network_namespace())
        _create_network(count)
        stack.enter_context(_mirror(log_directory / "mirror.log"))
        ssh_directory(lab).mkdir(parents=True, exist_ok=True)
        stack.callback(_close_connections, lab)
        created = {}
        for number in range(1, count + 1):
            machine = kind(lab, number, image, directory / str(number), log_directory / f"console{number}.log")
            stack.callback(machine.cut_power)
            created[machine.name] = machine
        yield created


def boot(*stopped: Machine) -> None:
    """Turn machines on at the same time, and wait until all accept logins."""
    for machine in stopped:
        machine.power_on()
    for machine in stopped:
        machine.wait_for_ssh()


@contextlib.contextmanager
def _network_namespace() -> t.Iterator[None]:
    """Move the calling thread into a new network namespace, which Linux removes with its last process."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as original:
        if libc.unshare(_CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot create a network namespace")
        try:
            yield
        finally:
            if libc.setns(original.fileno(), _CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "cannot return to the original network namespace")


def _create_network(machine_count: int) -> None:
    commands = [
        "link set lo up",
        "link add br0 address 02:00:00:00:01:00 up type bridge",
        f"address add {_NETWORK}.2/24 dev br0",
    ]
    for number in range(1, machine_count + 1):
        commands += [f"tuntap add tap{number} mode tap", f"link set tap{number} master br0 up"]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)


@contextlib.contextmanager
def _mirror(log: Path) -> t.Iterator[None]:
    """Serve the etcd releases at the address where ``Cluster`` expects them."""
    options = (f"--bind={_NETWORK}.2", f"--directory={ROOT / '.cache' / 'mirror'}", "80")
    with log.open("wb") as output:
        server = subprocess.Popen(
            [*DIE_WITH_PARENT, sys.executable, "-u", "-m", "http.server", *options],
            stdout=output,
            stderr=subprocess.STDOUT,
        )
    try:
        eventually(lambda: "Serving HTTP" in log.read_text(), f"the mirror listens, see {log}")
        yield
    finally:
        server.terminate()
        server.wait()


def _close_connection(control_socket: Path) -> None:
    subprocess.run(["ssh", f"-oControlPath={control_socket}", "-Oexit", "host"], capture_output=True, check=False)


def _close_connections(lab: str) -> None:
    for control_socket in ssh_directory(lab).iterdir():
        _close_connection(control_socket)
    shutil.rmtree(ssh_directory(lab), ignore_errors=True)


def _copy_sparse(source: Path, target: Path) -> None:
    subprocess.run(["cp", "--reflink=auto", source, target], check=True)


def _stat_fields(pid: int) -> list[str]:
    """Return the fields of ``/proc/PID/stat`` that follow the command's name. The first field is the state."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def _processes_in_group(group: int) -> list[int]:
    """Return the IDs of the processes in a process group that have not exited."""
    pids = []
    for path in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            state, _parent, process_group = _stat_fields(int(path.name))[:3]
            if int(process_group) == group and state not in "ZX":
                pids.append(int(path.name))
    return pids


def _is_traced(pid: int) -> bool:
    """Return whether a process is traced. A process that has exited counts as traced: it needs no signal either."""
    try:
        return "TracerPid:\t0\n" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return True
