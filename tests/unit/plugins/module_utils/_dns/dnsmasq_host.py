# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a fake host on which dnsmasq runs under systemd."""

from __future__ import annotations

import dataclasses
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.server import dnsmasq
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.dnsmasq import Dnsmasq
from ansible_collections.quorum.etcd.plugins.module_utils._machine import waiting
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

THEIRS = {"README": "# More files\n", "lan.conf": "dhcp-range=192.0.2.10,192.0.2.20\n"}
# No real process has such an ID.
PID = 5_000_000
# How the packages of Debian and Red Hat configure dnsmasq.
DEBIAN = ("-x", "/run/dnsmasq/dnsmasq.pid", "-u", "dnsmasq", "-7", "/etc/dnsmasq.d,.dpkg-dist,.dpkg-new")
ANY = "00000000:0035"


@dataclasses.dataclass
class Unit:
    """A service as systemd shows it."""

    pid: int = 0
    enabled: bool = False
    state: str = "inactive"


class Host(FakeClock):
    """A fake host below a directory, with systemd and a dnsmasq that reads ``/etc/dnsmasq.d``."""

    def __init__(self, root: Path) -> None:
        super().__init__()
        self.root = root
        self.units: dict[str, Unit] = {}
        self.arguments: t.Sequence[str] = DEBIAN
        self.restarts = 0
        self.pids = 0
        for name in ("tcp", "tcp6", "udp", "udp6"):
            self.write(f"/proc/net/{name}", "  sl  local_address rem_address   st\n")
        for name, text in THEIRS.items():
            self.write(f"/etc/dnsmasq.d/{name}", text)
        self.path("/run/systemd/system").mkdir(parents=True)
        self.path("/etc/systemd/system").mkdir(parents=True)

    def path(self, path: str) -> Path:
        return self.root / path.lstrip("/")

    def write(self, path: str, text: str) -> None:
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)

    def process(
        self, program: str, group: str, *arguments: str, address: str = ANY, table: str = "tcp", state: str = "0A"
    ) -> int:
        """Add a process to the fake ``/proc``, and return its PID. It listens on ``address`` unless that is empty."""
        self.pids += 1
        pid = PID + self.pids
        self.write(f"/proc/{pid}/cgroup", f"9:name=systemd:/\n0::{group}\n")
        self.write(f"/proc/{pid}/cmdline", "\0".join((program, *arguments, "")))
        self.path(f"/proc/{pid}/exe").symlink_to(program)
        self.path(f"/proc/{pid}/fd").mkdir()
        self.path(f"/proc/{pid}/fd/4").symlink_to(f"socket:[{pid}]")
        if address:
            with self.path(f"/proc/net/{table}").open("a") as stream:
                stream.write(f"   0: {address} 00000000:0000 {state} 00000000:00000000 00:00000000 0 0 0 {pid} 1\n")
        return pid

    def serve(self, unit: str = "dnsmasq", *, enabled: bool = True) -> None:
        """Start dnsmasq as a service, with the current content of its configuration directory."""
        text = self.configuration()
        address = "" if "port=0" in text else "00000000:14E9" if "port=5353" in text else ANY
        pid = self.process("/usr/sbin/dnsmasq", f"/system.slice/{unit}.service", *self.arguments, address=address)
        self.units[unit] = Unit(pid, enabled, "active")

    def stop(self, unit: str = "dnsmasq") -> None:
        if self.units[unit].pid:
            shutil.rmtree(self.path(f"/proc/{self.units[unit].pid}"))
        self.units[unit] = Unit(0, self.units[unit].enabled)

    def configuration(self) -> str:
        directory = self.path("/etc/dnsmasq.d")
        files = [path for path in sorted(directory.iterdir()) if not path.name.startswith(".")]
        return "".join(path.read_text() for path in files)

    @property
    def files(self) -> dict[str, str]:
        return {path.name: path.read_text() for path in self.path("/etc/dnsmasq.d").iterdir()}

    def run(self, args: list[str], **more: t.Any) -> tuple[int, str, str]:
        if args[-1] == "--test":
            assert args[0] == "/usr/sbin/dnsmasq"
            alone = args[1].partition(f"--conf-file={self.root}")[2]
            assert alone or args[1:-1] == [*self.arguments]
            bad = "no-such-option" in (self.path(alone).read_text() if alone else self.configuration())
            return (1, "", "\ndnsmasq: bad option at line 1 of x\n") if bad else (0, "", "syntax check OK.")
        if args[0] == "journalctl":
            return 0, "FAILED to start up\nfailed to create listening socket\n", ""
        verb, unit = args[1], args[-1].replace(".service", "")
        if verb in ("start", "restart"):
            self.restarts += 1
            self.stop(unit)
            if "listen-address=192.0.2.9" in self.configuration():
                self.units[unit].state = "failed"
            else:
                self.serve(unit, enabled=self.units[unit].enabled)
        shown = self.units.get(unit, Unit())
        enabled = "enabled" if shown.enabled else "disabled"
        return 0, f"LoadState=loaded\nActiveState={shown.state}\nMainPID={shown.pid}\nUnitFileState={enabled}\n", ""

    def dnsmasq(self, service: str = "dnsmasq") -> Dnsmasq:
        return Dnsmasq(self.run, service, root=str(self.root))


def use_clock_of(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(dnsmasq, "time", host)
    monkeypatch.setattr(waiting, "time", host)
