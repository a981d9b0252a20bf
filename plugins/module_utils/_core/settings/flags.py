# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert etcd's flags to the equivalent environment variables. This module does no I/O."""

from __future__ import annotations

import posixpath
import re
import typing as t

from ..model import Change, ObservedProcess

_RELATIVE_SOCKET = re.compile(r"\bunixs?://(?!/)")
# Log outputs that are not files.
_LOG_STREAMS = ("", "default", "stderr", "stdout", "systemd/journal")


def variable_for_flag(flag: str) -> str:
    """Return the environment variable for a flag without leading dashes: ``ETCD_DATA_DIR`` for ``data-dir``."""
    return "ETCD_" + flag.upper().replace("-", "_")


def parse_flags(words: t.Sequence[str]) -> dict[str, str]:
    """Convert flags such as ``--name=n1``, ``-name n1`` or ``--enable-pprof`` to ``ETCD_*`` variables.

    If a flag is repeated, the last value wins.
    """
    variables: dict[str, str] = {}
    remaining = list(words)
    while remaining:
        word = remaining.pop(0)
        if not word.startswith("-") or not word.strip("-"):
            continue
        name, equals, value = word.lstrip("-").partition("=")
        if not equals:
            value = remaining.pop(0) if remaining and not remaining[0].startswith("-") else "true"
        variables[variable_for_flag(name)] = value
    return variables


def setting_text(value: t.Any) -> str:
    """Convert a JSON or YAML value to the string that etcd expects in a variable."""
    if isinstance(value, list):
        return ",".join(map(setting_text, value))
    return str(value).lower() if isinstance(value, bool) else "" if value is None else str(value)


def with_absolute_paths(settings: t.Mapping[str, str], directory: str) -> dict[str, str]:
    """Resolve the relative paths in the settings of a server that was started in ``directory``.

    ``settings`` are environment variables. The data directory and ``ETCD_CONFIG_FILE`` are left unchanged.
    """

    def absolute(name: str, value: str) -> str:
        """Resolve a setting's log files, Unix sockets, WAL directory or file path."""
        if name == "ETCD_LOG_OUTPUTS":
            return ",".join(
                item if item in _LOG_STREAMS else posixpath.join(directory, item)
                for item in value.replace(" ", "").split(",")
            )
        if name.startswith("ETCD_LISTEN_"):
            return _RELATIVE_SOCKET.sub(lambda scheme: f"{scheme.group()}{directory.rstrip('/')}/", value)
        is_setting = name.startswith("ETCD_") and name != "ETCD_CONFIG_FILE"
        is_file = is_setting and name.endswith(("_WAL_DIR", "_FILE"))
        return posixpath.normpath(posixpath.join(directory, value)) if value and is_file else value

    return {name: absolute(name, value) for name, value in settings.items()}


def is_proxy(settings: t.Mapping[str, str]) -> bool:
    """Return whether ``ETCD_PROXY`` is ``on`` or ``readonly``, which makes etcd up to 3.5 a v2 proxy without data."""
    return settings.get("ETCD_PROXY") in ("on", "readonly")


def flag_changes(process: ObservedProcess) -> tuple[Change, ...]:
    """Return a change that removes the flags from the command line, or an empty tuple if the process has no flags.

    Managed servers are configured only with environment variables.
    """
    return (Change("command line", "with flags", None),) if process.arguments else ()
