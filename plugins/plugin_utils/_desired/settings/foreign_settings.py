# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare variables such as ``etcd_wal_dir``, with which other roles set etcd's flags, with the members' settings.

These variables are neither applied nor refused, because another role may share the inventory. This module does no I/O.
"""

from __future__ import annotations

import typing as t

from ....module_utils._core.version import Version
from .setting_checks import RESERVED_SETTINGS
from .settings import effective_value, environment_variable, format_value
from .settings_table import SETTINGS

ForeignSettings = t.Mapping[str, t.Mapping[str, str]]  # by host, the value of each setting

# The collection has its own variables with the names of these settings.
_OWN = {"name", "data-dir", "discovery-endpoints", "discovery-password", "discovery-token", "discovery-user"}
_FIRST_START_PREFIXES = ("initial-cluster", "discovery")

SETTING_BY_VARIABLE = {environment_variable(name).lower(): name for name in SETTINGS if name not in _OWN}


def format_foreign_value(name: str, value: object) -> str:
    """Return a value as etcd would get it, or an empty string if the value asks for nothing."""
    is_task_result = isinstance(value, t.Mapping) and name != "feature-gates"
    if value is None or is_task_result:
        return ""
    return "off" if name == "proxy" and value is False else format_value(name, value)  # YAML reads off as false


def find_differing_settings(
    foreign: t.Mapping[str, str], environment: t.Mapping[str, str], version: Version, *, bootstraps: bool
) -> t.Iterator[str]:
    """Yield the names of the foreign settings that differ from a member's environment.

    :param bootstraps: whether the member starts as a part of a new cluster. Otherwise, etcd ignores some settings.
    """
    for name, text in foreign.items():
        applied = effective_value(name, environment.get(environment_variable(name)), version)
        is_read = bootstraps or not name.startswith(_FIRST_START_PREFIXES)
        if is_read and effective_value(name, text, version) != applied:
            yield name


def note_foreign_settings(names: t.Iterable[str]) -> t.Iterator[str]:
    """Yield one note that names the variables of these settings. The values may be secret."""
    names = sorted(set(names))
    if not names:
        return
    managed = [name for name in names if name in RESERVED_SETTINGS or name.startswith("discovery")]
    free = [name for name in names if name not in managed]
    sentences = [f"quorum.etcd ignores {', '.join(environment_variable(name).lower() for name in names)}"]
    if free:
        sentences.append(f"To give the members such a value, set {', '.join(free)} in etcd_settings")
    if managed:
        sentences.append(f"The collection manages {', '.join(managed)} itself (docs/reference/settings.md)")
    yield ". ".join(sentences)
