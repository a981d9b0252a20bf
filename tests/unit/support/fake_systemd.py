# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Answer the commands that the collection sends to systemd."""

from __future__ import annotations

import typing as t
from pathlib import Path


class Killed(BaseException):
    """As SIGKILL: nothing in the code under test may catch it."""


class FakeSystemd:
    """A ``RunCommand`` that acts as systemctl. With a ``root`` directory, enabling a unit creates its link there.

    Tests may change these attributes:

    * ``units`` has the properties of units that depend on each other, and therefore stop together.
    * ``shown`` is the output of ``systemctl show`` for other units.
    * ``answers`` replaces the result of a command, by its first argument.
    * ``stopped`` has the units that ``systemctl is-active`` reports as inactive until they are restarted.
    * ``awaited`` has the units with a running job that all other units are ordered after.
    * ``kill_at`` is the length of ``verbs`` at which a command raises ``Killed``.

    ``calls`` records every command, and ``verbs`` the first argument of each command that is not a query.
    """

    def __init__(
        self, root: Path | None = None, *, shown: str = "", units: dict[str, dict[str, str]] | None = None
    ) -> None:
        self.units = units or {}
        self.shown = shown
        self.answers: dict[str, tuple[int, str, str]] = {}
        self.stopped: set[str] = set()
        self.awaited: list[str] = []
        self.kill_at = 0
        self.calls: list[list[str]] = []
        self.verbs: list[str] = []
        self._unit_directory = root / "etc/systemd/system" if root else None
        if self._unit_directory:
            for target in ("timers", "multi-user"):
                (self._unit_directory / f"{target}.target.wants").mkdir(parents=True)

    @property
    def commands(self) -> list[str]:
        """The arguments of each command except ``systemctl show``."""
        return [" ".join(args[1:]) for args in self.calls if args[1] != "show"]

    @property
    def started(self) -> list[str]:
        """The names from ``units`` in each ``systemctl start``."""
        return [name for args in self.calls if args[1] == "start" for name in args if name in self.units]

    def __call__(self, args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        self.calls.append(args)
        verb = args[1]
        if verb in self.answers:
            return self.answers[verb]
        if verb == "show":
            return 0, self._show(args), ""
        if verb == "list-jobs":
            return 0, "".join(f"1 {unit} start running\n" for unit in self.awaited), ""
        if verb == "is-active":
            return 0, "\n".join("inactive" if unit in self.stopped else "active" for unit in args[2:]), ""
        self._change(verb, args[-1], blocks="--no-block" not in args)
        return 0, "", ""

    def _show(self, args: list[str]) -> str:
        if self.awaited:
            return f"After={' '.join(self.awaited)}\n"
        units = [{"Id": name, "ActiveState": "active", **self.units[name]} for name in args if name in self.units]
        blocks = ["".join(f"{name}={value}\n" for name, value in properties.items()) for properties in units]
        return "\n".join(blocks) or self.shown

    def _change(self, verb: str, unit: str, *, blocks: bool) -> None:
        if verb in ("start", "restart", "try-restart"):
            assert not (blocks and self.awaited), "systemctl would never return"
        if verb == "restart":
            self.stopped.discard(unit)
        if verb == "stop":
            for properties in self.units.values():
                properties["ActiveState"] = "inactive"
        self.verbs.append(verb)
        if len(self.verbs) == self.kill_at:
            raise Killed
        if self._unit_directory:
            target = "timers" if unit.endswith(".timer") else "multi-user"
            link = self._unit_directory / f"{target}.target.wants" / unit
            if verb == "enable" and not link.is_symlink():
                link.symlink_to(f"../{unit}")
            if verb == "disable":
                link.unlink(missing_ok=True)
