# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""etcd's settings in each version, as environment variables, and what they mean to etcd. Pure.

A setting has the name of its flag, without leading dashes.
"""

from __future__ import annotations

import re
import typing as t

from ...module_utils._core.version import Version
from . import settings_table as table
from .settings_table import SETTINGS

Settings = t.Mapping[str, object]

# The feature gates that replace settings.
GATE_OF = {old: gate.partition("=")[2] for old, gate in table.REPLACED_BY.items() if gate.startswith("feature-gates=")}


class Setting(t.NamedTuple):
    """A setting of etcd, across all known versions.

    ``kind`` is one of ``bool``, ``int``, ``uint``, ``duration``, ``string``, ``strings`` (comma-separated), ``urls``,
    ``choice``, ``path`` and ``feature-gates``.
    ``since`` has the first release, and one more for each minor version that got the setting in a later patch
    release.
    ``until`` is the last minor version with the setting, empty if the newest one has it.
    ``replaced_by`` is another setting, or ``feature-gates=NAME``.
    """

    name: str
    kind: str
    since: str
    until: str
    default: str
    replaced_by: str
    note: str

    def known(self, version: Version) -> bool:
        """Whether this release has the setting."""
        return in_range(self.since, self.until, version)

    def default_in(self, version: Version) -> str:
        """etcd's default in this release, as shown by ``--help``; empty if it shows none."""
        changes = table.CHANGED_DEFAULTS.get(self.name, {})
        lines = [line for line in changes if minor_version(line) <= (version.major, version.minor)]
        return changes[max(lines, key=minor_version)] if lines else self.default


def setting(name: str) -> Setting | None:
    """The setting with this name in any version, or ``None``."""
    row = table.SETTINGS.get(name)
    return Setting(name, *row, table.REPLACED_BY.get(name, ""), table.NOTES.get(name, "")) if row else None


def names(version: Version) -> tuple[str, ...]:
    """All settings of this release, sorted."""
    return tuple(
        name for name, (_kind, since, until, _default) in table.SETTINGS.items() if in_range(since, until, version)
    )


def gates(version: Version) -> tuple[str, ...]:
    """All feature gates of this release, sorted."""
    return tuple(gate for gate, (since, until, _default) in table.GATES.items() if in_range(since, until, version))


def merge(defaults: Settings, overrides: Settings) -> dict[str, object]:
    """The member's settings: the role's, overridden by the user's; ``None`` removes one."""
    return {name: value for name, value in {**defaults, **overrides}.items() if value is not None}


def environment(settings: Settings) -> dict[str, str]:
    """The environment variables for these valid settings; ``None`` omits one."""
    return {
        environment_variable(name): text_of(name, value)
        for name, value in sorted(settings.items())
        if value is not None
    }


def environment_variable(name: str) -> str:
    """The environment variable of a setting, such as ``ETCD_LOG_LEVEL`` for ``log-level``."""
    return "ETCD_" + name.replace("-", "_").upper()


def successor_of(old: str) -> str:
    """What replaces a setting, such as ``log-outputs`` or ``feature-gates with InitialCorruptCheck``."""
    gate = GATE_OF.get(old)
    return f"feature-gates with {gate}" if gate else table.REPLACED_BY[old]


def minor_version(text: str) -> tuple[int, int]:
    """``3.6`` or ``3.6.16`` as ``(3, 6)``."""
    major, minor = text.split(".")[:2]
    return int(major), int(minor)


def in_range(since: str, until: str, version: Version) -> bool:
    """Whether a version is one of those that ``since`` and ``until`` of a ``Setting`` describe."""
    if until and (version.major, version.minor) > minor_version(until):
        return False
    return not since or version >= _floor(since, version)


def _floor(since: str, version: Version) -> Version:
    """The first release of this minor version with the setting, or the first of all."""
    floors = [Version.parse(word if word.count(".") > 1 else word + ".0") for word in since.split()]
    of_line = [floor for floor in floors if floor.line == version.line]
    return max(of_line) if of_line else min(floors)


def first_release(since: str, version: Version) -> str:
    """The first release with a setting, of this minor version if it has one, such as ``3.5.8`` or ``3.6``."""
    floor = _floor(since, version)
    return str(floor) if floor.patch else floor.line


def text_of(name: str, value: object) -> str:
    """The value in etcd's notation."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, t.Mapping):
        return ",".join(f"{key}={text_of(name, item)}" for key, item in value.items())
    if isinstance(value, (list, tuple)):
        return ",".join(str(item).strip() for item in value)
    text = str(value)
    if table.SETTINGS.get(name, ("",))[0] == "bool" and text.lower() in ("true", "false"):
        return text.lower()
    return text


# --- What a setting means to etcd, however it is written: to compare a server that something else has set up ---

NAMES = {environment_variable(name): name for name in SETTINGS}
"""The settings, by their environment variables."""

# Defaults that --help does not show.
_HIDDEN_DEFAULTS = {"enable-grpc-gateway": "true"}
# The spellings that Go accepts.
_BOOLEANS = {**dict.fromkeys(("1", "t", "true"), "true"), **dict.fromkeys(("0", "f", "false"), "false")}
_DEFAULT_QUOTA = str(2 * 2**30)
_PART = re.compile(r"([0-9]*\.?[0-9]+)(ns|us|µs|μs|ms|s|m|h)")
_NANOSECONDS = {"h": 3600 * 10**9, "m": 60 * 10**9, "s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}
_SECONDS = {unit: length / 10**9 for unit, length in {**_NANOSECONDS, "µs": 10**3, "μs": 10**3}.items()}


def in_effect(name: str, text: str | None, version: Version) -> str:
    """The value of a setting in one spelling. An empty one is not set, and etcd's default applies.

    A setting that the version does not have is empty: etcd ignores its variable.
    """
    described = setting(name)
    if described is None or not described.known(version):
        return ""
    default = described.default_in(version) or _HIDDEN_DEFAULTS.get(name, "")
    value = (text or "").strip() or default
    if described.kind == "bool":
        return _BOOLEANS.get(value.lower(), value) or "false"
    if described.kind == "duration":
        return _in_seconds(f"{value}ns" if value.isdigit() else value)
    if described.kind in ("urls", "strings", "feature-gates"):
        return ",".join(sorted({_item(name, item.strip()) for item in value.split(",")}))
    if name == "auto-compaction-retention":
        return _in_seconds(f"{value}h" if value.isdigit() else value)  # revisions, too, if all are
    if name == "quota-backend-bytes" and value == _DEFAULT_QUOTA:
        return "0"
    return value


def with_unit(nanoseconds: int) -> str:
    """A duration as people write it. Configuration files of etcd have numbers of nanoseconds."""
    unit = next(unit for unit, length in _NANOSECONDS.items() if nanoseconds % length == 0)
    return f"{nanoseconds // _NANOSECONDS[unit]}{unit}"


def _item(name: str, text: str) -> str:
    """An item of a list. A server that listens on localhost does so on the loopback address."""
    return text.replace("://localhost:", "://127.0.0.1:") if name.startswith("listen-") else text


def seconds_of(duration: str) -> float:
    """The seconds in a valid duration."""
    return sum(float(number) * _SECONDS[unit] for number, unit in _PART.findall(duration))


def _in_seconds(text: str) -> str:
    if "".join(map("".join, _PART.findall(text))) != text:
        return text
    return f"{seconds_of(text):g}s" if text else ""
