# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the certificate files of an unmanaged server in its backup schedule, for the expiry metric.

The sandbox of the backup unit cannot read the settings of a process.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from .._core.backup_config import BackupConfig
from .._core.errors import DataError
from .._core.model import ObservedProcess
from .._core.settings.server_settings import ServerSettings
from .._machine import process as _process
from .._machine.mounts import host_path
from .installed_schedule import read_config


def with_certificate_paths(files: t.Mapping[str, str], config_dir: str) -> t.Mapping[str, str]:
    """Return a schedule's files with the paths of the certificates. While they are unknown, the recorded paths stay."""
    config = BackupConfig.parse(files.get("config", ""))
    if config.server is None:
        return files
    paths = _find_certificate_files(config.server.data_dir)
    if paths is None:
        paths = list((read_config(config_dir).server or config.server).certificates)
    if not paths:
        return files
    server = dataclasses.replace(config.server, certificates=tuple(paths))
    return {**files, "config": dataclasses.replace(config, server=server).render()}


def _find_certificate_files(data_dir: str) -> list[str] | None:
    """Return the paths on this host of the certificates that the server with this data directory presents.

    Return ``None`` if no such server is running, or if its settings cannot be read.
    """
    for pid in _process.all_pids():
        with contextlib.suppress(DataError, OSError):
            process = _process.observe(pid)
            if process is not None and os.path.samefile(
                _locate(process, _process.data_directories(process).data), data_dir
            ):
                paths = {_locate(process, path) for path in ServerSettings(process.environment).certificate_files}
                return sorted(filter(None, paths))
    return None


def _locate(process: ObservedProcess, path: str) -> str:
    """Return the path on this host for a path in a server's settings, or an empty string if there is no such path."""
    path = os.path.join(_process.working_directory(process.pid), path)
    return host_path(process.pid, path) if _process.in_container(process.pid) else path
