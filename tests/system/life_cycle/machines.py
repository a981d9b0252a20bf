# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates and destroys the machines of a life cycle, and switches their power."""

from __future__ import annotations

import itertools
import socket
import subprocess
import typing as t
from pathlib import Path

import pytest

from ..harness import LAB, Host, LabNetwork, eventually, ssh_directory

ANSIBLE_SETTINGS = {"ANSIBLE_SSH_CONTROL_PATH": "%(directory)s/ansible-%%h"}
"""Names Ansible's SSH control sockets by address, so that they can be closed when a machine loses power."""

# The exit status is 5 if systemd has unloaded a matching unit in the meantime. The other units are still stopped.
_KILL_SERVICES = """set -- 'etcd*' '*dnsmasq*' 'ssh*'
systemctl kill --signal=KILL "$@"
systemctl stop "$@" || [ $? = 5 ]
"""
# The machine still answers ARP requests, like a router in front of a dead machine, so that clients get no error.
_DROP_REPLIES = """set -e
sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.eth0.rp_filter=0
ip route add blackhole {prefix}.0/25
ip route add blackhole {prefix}.128/25
"""
_SSH_PORT = 22
_PROBE_TIMEOUT_SECONDS = 1.0


class Machines:
    """The machines of a lab. Each new machine has a blank disk and a new name, even at a previously used address.

    ``volumes`` are mounted in every machine, and have the format of podman's option ``--volume``.
    """

    def __init__(self, network: LabNetwork, volumes: t.Sequence[str], image: str) -> None:
        self.running: list[Host] = []
        self._lab = network.name
        self._prefix = network.prefix
        self._options = [f"--image={image}", *(f"--volume={volume}" for volume in volumes)]
        self._names = (f"machine{number}" for number in itertools.count(1))
        self._addresses = (f"{network.prefix}.{number}" for number in range(11, 255))

    def unused_address(self) -> str:
        """Return an address that no machine has had."""
        return next(self._addresses)

    def create(self, addresses: t.Iterable[str], volumes: t.Sequence[str] = ()) -> list[Host]:
        """Boot a new machine at each address, with ``volumes`` in addition to the volumes of all machines."""
        hosts = [Host(self._lab, next(self._names), address) for address in addresses]
        pairs = [f"{host.name}={host.address}" for host in hosts]
        options = [*self._options, *(f"--volume={volume}" for volume in volumes)]
        subprocess.run([LAB / "hosts", "add", *options, self._lab, *pairs], check=True)
        self.running += hosts
        return hosts

    def destroy(self, hosts: t.Sequence[Host]) -> None:
        """Remove machines with their disks, without a shutdown."""
        self.power_off([host for host in hosts if host in self.running])
        _podman("rm", "--force", "--time=0", "--volumes", *map(_container, hosts))

    def power_off(self, hosts: t.Sequence[Host]) -> None:
        """Kill all processes of the machines, and wait until the machines have stopped."""
        if not hosts:
            return
        for host in hosts:
            self._disconnect(host)
        _podman("stop", "--time=0", *map(_container, hosts))

    def crash(self, host: Host, *, is_silent: bool) -> None:
        """Kill the services of a machine, which then refuses all connections, or does not answer at all."""
        self._disconnect(host)
        if is_silent:
            _podman("exec", _container(host), "sh", "-c", _DROP_REPLIES.format(prefix=self._prefix))
        _podman("exec", _container(host), "sh", "-c", _KILL_SERVICES)
        with pytest.raises(TimeoutError if is_silent else ConnectionRefusedError):
            socket.create_connection((host.address, _SSH_PORT), _PROBE_TIMEOUT_SECONDS).close()

    def isolate(self, hosts: t.Sequence[Host]) -> None:
        """Cut machines off from all other machines and from the controller. They still reach each other."""
        for host in hosts:
            self._disconnect(host)
            routes = "".join(f"ip route replace {other.address} dev eth0\n" for other in hosts if other is not host)
            _podman("exec", _container(host), "sh", "-c", routes + _DROP_REPLIES.format(prefix=self._prefix))

    def reconnect(self, hosts: t.Sequence[Host]) -> None:
        """Undo ``isolate``."""
        for host in hosts:
            _podman("exec", _container(host), "ip", "route", "flush", "type", "blackhole")
        self.running += hosts

    def _disconnect(self, host: Host) -> None:
        self.running.remove(host)
        # A shared SSH connection to a dead machine would hang.
        for control in ssh_directory(self._lab).glob(f"*-{host.address}"):
            subprocess.run(["ssh", f"-oControlPath={control}", "-Oexit", "host"], capture_output=True, check=False)

    def save_journals(self, directory: Path) -> None:
        for host in self.running:
            journal = host.run("journalctl --unit='etcd*' --output=short-precise", check=False)
            (directory / f"journal-{host.address}").write_text(journal)

    def power_on(self, hosts: t.Sequence[Host]) -> None:
        """Start machines, and wait until they have booted."""
        _podman("start", *map(_container, hosts))
        for host in hosts:
            _wait_until_booted(host)
        self.running += hosts


def _wait_until_booted(host: Host) -> None:
    def has_booted() -> bool:
        return host.run("systemctl is-system-running --wait", check=False).strip() in ("running", "degraded")

    eventually(has_booted, f"{host.name} has booted")


def _container(host: Host) -> str:
    return f"quorum-etcd-{host.lab}.{host.name}"


def _podman(*arguments: str) -> None:
    subprocess.run([LAB / "podman", *arguments], stdout=subprocess.DEVNULL, check=True)
