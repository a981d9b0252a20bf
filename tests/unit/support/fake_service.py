# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fakes systemd for stateless services, and provides a command runner that fails on any command."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
import typing as t
import weakref

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedService
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import DIGEST
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.stateless import Running, ServiceContext
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

LISTEN = ("192.0.2.1", 2379)


def no_command(args: list[str], **_options: t.Any) -> t.NoReturn:
    raise AssertionError(f"nothing is to be run: {args}")


class Host(FakeClock):
    """A fake of systemd, its processes, the clock and the files, as far as a stateless service needs them.

    It implements every part of ``ServiceContext``. A unit that contains a word in ``breaks`` crashes at once, and a
    unit that contains a word in ``deaf`` never accepts connections.
    """

    name = "etcd-proxy"

    def __init__(self) -> None:
        super().__init__()
        self.written: str | None = None
        self.loaded: str | None = None
        self.enabled = False
        self.process: Running | None = None
        self.pids = 100
        self.did: list[str] = []
        self.breaks: set[str] = set()
        self.deaf: set[str] = set()
        self.looping = False
        self.files: dict[str, bytes] = {}
        self.listen = LISTEN
        directory = tempfile.mkdtemp()
        weakref.finalize(self, shutil.rmtree, directory)
        self.path = os.path.join(directory, f"{self.name}.service")

    def world(self, *, dry: bool = False) -> ServiceContext:
        return ServiceContext(self, self.observe, self.accepts, self, dry=dry)

    # the service

    def observed(self) -> ObservedService:
        if self.looping:
            self._fork()
        ready = not self.looping or "Type=simple" in (self.loaded or "")
        state = ("active" if ready else "activating") if self.process else "inactive"
        pid = self.process.pid if self.process else 0
        return ObservedService("etcd-proxy", self.written is not None, self.enabled, state, pid)

    def unit(self) -> str | None:
        return self.written

    def write_unit(self, unit: str | None) -> bool:
        changed = self.written != unit
        if changed:
            self.did.append("define" if unit else "undefine")
        self.written = self.loaded = unit
        return changed

    def enable(self) -> bool:
        changed, self.enabled = not self.enabled, True
        self.did += ["enable"] * changed
        return changed

    def disable(self) -> bool:
        self.enabled = False
        self.did.append("disable")
        return True

    def start(self) -> None:
        raise AssertionError("it is restarted")

    def restart(self) -> None:
        self.did.append("restart")
        self._fork()
        self.looping = self._is(self.breaks)

    def pause(self) -> None:
        self.stop()

    def stop(self) -> None:
        self.did.append("stop")
        self.process, self.looping = None, False

    log_command = "journalctl --unit=etcd"

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        return ("begin", f"bind: in use since {since:g}")

    def _fork(self) -> None:
        self.pids += 1
        found = re.search(rf"^Environment={DIGEST}=(.*)$", self.loaded or "", re.MULTILINE)
        self.process = Running(self.pids, found.group(1) if found else "", replaced=False)

    def _is(self, words: set[str]) -> bool:
        return any(word in (self.loaded or "") for word in words)

    # the rest of the world

    def read(self, path: str) -> bytes:
        if path not in self.files:
            raise FileNotFoundError(2, "No such file or directory")
        return self.files[path]

    def observe(self, pid: int) -> Running | None:
        return self.process if self.process and self.process.pid == pid else None

    def accepts(self, host: str, port: int) -> bool:
        return self.process is not None and (host, port) == self.listen and not self._is(self.deaf)
