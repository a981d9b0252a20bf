# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the properties of systemd units with ``systemctl show``."""

from __future__ import annotations

import os
import re
import typing as t

Properties = t.Dict[str, str]
_Run = t.Callable[[t.List[str]], t.Tuple[int, str, str]]


def show_unit(unit: str, names: t.Iterable[str], run: _Run) -> Properties:
    """Return the properties ``names`` of a unit. If systemctl fails, properties are missing from the result."""
    return _parse(_show([unit], names, run))


def show_units(units: t.Sequence[str], names: t.Iterable[str], run: _Run) -> list[Properties]:
    """Return the properties ``names`` of each unit, from one call. If systemctl fails, units may be missing."""
    if not units:
        return []  # systemctl would show the properties of the service manager
    return [_parse(block) for block in _show(units, names, run).split("\n\n")]


def needs_reload(paths: t.Sequence[str], run: _Run) -> bool:
    """Return whether systemd would use anything but these unit files, or an outdated version of them.

    systemd loads a unit that it does not know on demand, so a new file usually needs no ``daemon-reload``. That fails
    if it remembers a failed unit of the same name. systemd notices a replaced file only by a later modification time,
    so reload without asking after you have replaced a file.
    """
    names = ("FragmentPath", "LoadState", "NeedDaemonReload")
    shown = show_units([os.path.basename(path) for path in paths], names, run)
    return [tuple(map(unit.get, names)) for unit in shown] != [(path, "loaded", "no") for path in paths]


def read_systemd_version(run: _Run) -> int | None:
    """Return the major version of the running service manager, or ``None`` if it is unknown."""
    number = re.search(r"\d+", _parse(_show([], ["Version"], run)).get("Version", ""))
    return int(number[0]) if number else None


def _show(units: t.Sequence[str], names: t.Iterable[str], run: _Run) -> str:
    """Return the output of ``systemctl show``."""
    return run(["systemctl", "show", "--property", ",".join(names), "--", *units])[1]


def _parse(text: str) -> Properties:
    """Parse ``NAME=VALUE`` lines. The values of a repeated property, such as ``EnvironmentFiles``, become lines."""
    properties: Properties = {}
    for name, equals, value in (line.partition("=") for line in text.splitlines()):
        if equals:
            properties[name] = f"{properties[name]}\n{value}" if name in properties else value
    return properties
