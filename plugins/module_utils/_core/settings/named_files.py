# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the directories of the files that a server's settings name, and that a start needs. This module does no I/O."""

from __future__ import annotations

import posixpath
import typing as t

from .server_settings import SIDES, ServerSettings, split_list
from .unit import in_container, path_in_volume

_TLS_SETTINGS = tuple(
    setting
    for side in SIDES
    for setting in (*side.server_pair, *side.client_pair, side.trusted_ca, side.revocation_list)
)


def list_needed_directories(environment: t.Mapping[str, str], unit: str) -> dict[str, list[str]]:
    """Return the names of the settings whose files are in each directory on the host, for a managed unit."""
    settings, is_container = ServerSettings(environment), in_container(unit)
    files = [(setting, settings.value(setting)) for setting in _TLS_SETTINGS]
    files += [("auth-token", path) for path in settings.token_key_files.values()]
    if is_container:  # the unit of any other server creates its log directories
        files += [("log-outputs", path) for path in split_list(settings.value("log-outputs"))]
    directories: dict[str, list[str]] = {}
    for setting, path in files:
        on_host = path_in_volume(unit, path) if is_container else path
        if posixpath.isabs(on_host) and posixpath.dirname(on_host) != "/dev":
            names = directories.setdefault(posixpath.dirname(on_host), [])
            if setting not in names:
                names.append(setting)
    return directories
