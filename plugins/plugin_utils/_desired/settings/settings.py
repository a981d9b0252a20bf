# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look up etcd's settings for each version, convert them to environment variables, and normalize their values.

A setting has the name of its flag, without the leading dashes. This module does no I/O.
"""

from __future__ import annotations

import re
import typing as t

from ....module_utils._core.model import DEFAULT_QUOTA_BYTES
from ....module_utils._core.version import Version
from . import settings_table as table
from .settings_table import SETTINGS

Settings = t.Mapping[str, object]

# The feature gates that replace settings.
GATE_OF = {old: gate.partition("=")[2] for old, gate in table.REPLACED_BY.items() if gate.startswith("feature-gates=")}


class Setting(t.NamedTuple):
    """A setting of etcd, across all known versions.

    :ivar kind: ``bool``, ``int``, ``uint``, ``duration``, ``string``, ``strings`` (comma-separated), ``urls``,
        ``choice``, ``path`` or ``feature-gates``.
    :ivar since: space-separated versions: the first release with the setting, and a further release for each minor
        version that received the setting in a later patch release.
    :ivar until: the last minor version with the setting, or an empty string if the newest version has it.
    :ivar replaced_by: the name of the setting that replaces this setting, or ``feature-gates=NAME``.
    """

    name: str
    kind: str
    since: str
    until: str
    default: str
    replaced_by: str
    note: str

    def exists_in(self, version: Version) -> bool:
        """Return whether this etcd version has the setting."""
        return in_range(self.since, self.until, version)

    def default_in(self, version: Version) -> str:
        """Return the default that ``etcd --help`` shows in this version, or an empty string if it shows no default."""
        changes = table.CHANGED_DEFAULTS.get(self.name, {})
        lines = [line for line in changes if minor_version(line) <= (version.major, version.minor)]
        return changes[max(lines, key=minor_version)] if lines else self.default


def find_setting(name: str) -> Setting | None:
    """Look up a setting by name, and return ``None`` if no known version of etcd has it."""
    row = table.SETTINGS.get(name)
    return Setting(name, *row, table.REPLACED_BY.get(name, ""), table.NOTES.get(name, "")) if row else None


def setting_names(version: Version) -> tuple[str, ...]:
    """Return the sorted names of all settings of this etcd version."""
    return tuple(
        name for name, (_kind, since, until, _default) in table.SETTINGS.items() if in_range(since, until, version)
    )


def gates(version: Version) -> tuple[str, ...]:
    """Return the sorted names of all feature gates of this etcd version."""
    return tuple(gate for gate, (since, until, _default) in table.GATES.items() if in_range(since, until, version))


def merge(defaults: Settings, overrides: Settings) -> dict[str, object]:
    """Return ``defaults`` updated with ``overrides``, without the settings whose value is ``None``."""
    return {name: value for name, value in {**defaults, **overrides}.items() if value is not None}


def environment(settings: Settings) -> dict[str, str]:
    """Convert valid settings to ``ETCD_*`` environment variables, and omit the settings whose value is ``None``."""
    return {
        environment_variable(name): format_value(name, value)
        for name, value in sorted(settings.items())
        if value is not None
    }


def environment_variable(name: str) -> str:
    """Return the name of a setting's environment variable, such as ``ETCD_LOG_LEVEL`` for ``log-level``."""
    return "ETCD_" + name.replace("-", "_").upper()


def describe_replacement(old: str) -> str:
    """Describe what replaces a setting, such as ``log-outputs`` or ``feature-gates with InitialCorruptCheck``.

    :raises KeyError: nothing replaces the setting ``old``.
    """
    gate = GATE_OF.get(old)
    return f"feature-gates with {gate}" if gate else table.REPLACED_BY[old]


def minor_version(text: str) -> tuple[int, int]:
    """Parse the major and minor numbers of a version: ``3.6`` and ``3.6.16`` both give ``(3, 6)``."""
    major, minor = text.split(".")[:2]
    return int(major), int(minor)


def in_range(since: str, until: str, version: Version) -> bool:
    """Return whether a version is within the range from ``since`` to ``until``. An empty bound does not restrict.

    :param since: the first supporting releases, separated by spaces if the setting was backported. The release of the
        same minor version applies, or else the earliest release.
    :param until: the last supporting minor version, with all its patch releases.
    """
    if until and (version.major, version.minor) > minor_version(until):
        return False
    return not since or version >= _first_supporting_version(since, version)


def _first_supporting_version(since: str, version: Version) -> Version:
    """Return the release in ``since`` that has the same minor version as ``version``, or else the earliest release."""
    floors = [Version.parse(word if word.count(".") > 1 else word + ".0") for word in since.split()]
    of_line = [floor for floor in floors if floor.line == version.line]
    return max(of_line) if of_line else min(floors)


def first_release(since: str, version: Version) -> str:
    """Return the release that ``version`` must reach to have a setting, such as ``3.5.8`` or ``3.6``.

    :param since: the first releases with the setting, separated by spaces.
    """
    floor = _first_supporting_version(since, version)
    return str(floor) if floor.patch else floor.line


def format_value(name: str, value: object) -> str:
    """Format a setting's value as the string that etcd expects."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, t.Mapping):
        return ",".join(f"{key}={format_value(name, item)}" for key, item in value.items())
    if isinstance(value, (list, tuple)):
        return ",".join(str(item).strip() for item in value)
    text = str(value)
    if table.SETTINGS.get(name, ("",))[0] == "bool" and text.lower() in ("true", "false"):
        return text.lower()
    return text


# --- Normalized values, for comparing the settings of an unmanaged server with the desired settings ---

NAMES = {environment_variable(name): name for name in SETTINGS}
"""The names of the settings, keyed by their environment variables."""

# Defaults that --help does not show.
_HIDDEN_DEFAULTS = {"enable-grpc-gateway": "true"}
# The spellings that Go accepts.
_BOOLEANS = {**dict.fromkeys(("1", "t", "true"), "true"), **dict.fromkeys(("0", "f", "false"), "false")}
_DURATION_PART = re.compile(r"([0-9]*\.?[0-9]+)(ns|us|µs|μs|ms|s|m|h)")
_NANOSECONDS_PER_UNIT = {"h": 3600 * 10**9, "m": 60 * 10**9, "s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}
_SECONDS_PER_UNIT = {
    unit: length / 10**9 for unit, length in {**_NANOSECONDS_PER_UNIT, "µs": 10**3, "μs": 10**3}.items()
}


def effective_value(name: str, text: str | None, version: Version) -> str:
    """Return the value that etcd uses for a setting, normalized so that equivalent spellings compare equal.

    For a setting that the version does not have, return an empty string, because etcd ignores its environment variable.
    Otherwise, etcd's default applies if ``text`` is empty or ``None``.
    """
    described = find_setting(name)
    if described is None or not described.exists_in(version):
        return ""
    default = described.default_in(version) or _HIDDEN_DEFAULTS.get(name, "")
    value = (text or "").strip() or default
    if described.kind == "bool":
        return _BOOLEANS.get(value.lower(), value) or "false"
    if described.kind == "duration":
        return _normalize_duration(f"{value}ns" if value.isdigit() else value)
    if described.kind in ("urls", "strings", "feature-gates"):
        return ",".join(sorted({_normalize_list_item(name, item.strip()) for item in value.split(",")}))
    if name == "auto-compaction-retention":
        # A number of revisions is converted too, which is harmless because both sides of a comparison are.
        return _normalize_duration(f"{value}h" if value.isdigit() else value)
    if name == "quota-backend-bytes" and value == str(DEFAULT_QUOTA_BYTES):
        return "0"
    return value


def format_nanoseconds(nanoseconds: int) -> str:
    """Format nanoseconds as a duration in the largest unit that divides them evenly, such as ``90s``.

    etcd's configuration files give durations in nanoseconds.
    """
    unit = next(unit for unit, length in _NANOSECONDS_PER_UNIT.items() if nanoseconds % length == 0)
    return f"{nanoseconds // _NANOSECONDS_PER_UNIT[unit]}{unit}"


def _normalize_list_item(name: str, text: str) -> str:
    """Normalize an item of a list setting: in listen URLs, replace ``localhost`` with ``127.0.0.1``."""
    return text.replace("://localhost:", "://127.0.0.1:") if name.startswith("listen-") else text


def duration_seconds(duration: str) -> float:
    """Convert a valid Go duration, such as ``1h30m``, to seconds. A sign is ignored."""
    return sum(float(number) * _SECONDS_PER_UNIT[unit] for number, unit in _DURATION_PART.findall(duration))


def _normalize_duration(text: str) -> str:
    """Rewrite a Go duration in seconds, such as ``90s`` for ``1m30s``."""
    if "".join(map("".join, _DURATION_PART.findall(text))) != text:
        return text
    return f"{duration_seconds(text):.15g}s" if text else ""
