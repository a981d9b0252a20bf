# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a fake systemd for the units of the backup schedule."""

from __future__ import annotations

import typing as t
from pathlib import Path


class Killed(BaseException):
    """As SIGKILL: nothing in the code under test may catch it."""


class Systemd:
    """Enables units by links, and is killed at one of its calls."""

    def __init__(self, root: Path) -> None:
        self._units = root / "etc/systemd/system"
        for target in ("timers", "multi-user"):
            (self._units / f"{target}.target.wants").mkdir(parents=True)
        self.kill_at = 0
        self.calls: list[str] = []
        self.stopped: set[str] = set()
        self.awaited: list[str] = []  # units with a job that all others are ordered after

    def __call__(self, args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        if args[1] == "list-jobs":
            return 0, "".join(f"1 {unit} start running\n" for unit in self.awaited), ""
        if args[1] == "show":
            return 0, f"After={' '.join(self.awaited)}\n", ""
        starts = args[1] in ("start", "restart", "try-restart")
        assert not (starts and self.awaited and "--no-block" not in args), "systemctl would never return"
        if args[1] == "is-active":
            return 0, "\n".join("inactive" if unit in self.stopped else "active" for unit in args[2:]), ""
        if args[1] == "restart":
            self.stopped -= {args[-1]}
        self.calls.append(args[1])
        if len(self.calls) == self.kill_at:
            raise Killed
        target = "timers" if args[-1].endswith(".timer") else "multi-user"
        link = self._units / f"{target}.target.wants" / args[-1]
        if args[1] == "enable" and not link.is_symlink():
            link.symlink_to(f"../{args[-1]}")
        if args[1] == "disable":
            link.unlink(missing_ok=True)
        return 0, "", ""
