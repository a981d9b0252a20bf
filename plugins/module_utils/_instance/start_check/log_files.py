# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that etcd can open the files in ``log-outputs``. A running server keeps writing to a file that it has open."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ..._core.errors import Problem, host_problem
from .launch import Launch
from .paths import HostFile, find_denial, has_mount_flag, is_missing, is_prepared_by_update, locate

_STREAMS = ("", "default", "stderr", "stdout", "systemd/journal")


def find_log_file_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the log files that etcd could neither append to nor create."""
    if launch.settings.is_enabled("enable-log-rotation"):
        return  # etcd then opens the file later, and keeps running if that fails
    for output in launch.settings.value("log-outputs").split(","):
        is_file = output not in _STREAMS and "://" not in output and not output.startswith(("/dev/", "/proc/"))
        file = locate(launch, output) if is_file else None
        reason = "" if file is None else _find_reason(launch, file)
        if file is not None and reason:
            yield host_problem(
                "log-file-unwritable",
                f"the server cannot write {file.path} (log-outputs), because {reason}",
                f"Let the server's user write {file.path} and its directory, or change log-outputs.",
            )


def _find_reason(launch: Launch, file: HostFile) -> str:
    """Return why the next process cannot write a log file, or an empty string."""
    directory = os.path.dirname(file.path)
    if is_prepared_by_update(launch, directory):
        return ""
    if is_missing(directory):
        is_created_by_unit = launch.is_managed and bool(launch.unit_path) and not launch.in_container
        return "" if is_created_by_unit else f"{directory} does not exist"
    if os.path.isdir(file.path):
        return "it is a directory"
    written = dataclasses.replace(file, path=directory) if is_missing(file.path) else file
    if not launch.start.after_reboot and has_mount_flag(written.path, os.ST_RDONLY):
        return "its file system is read-only"
    denial = find_denial(launch, written, os.W_OK if written == file else os.W_OK | os.X_OK)
    return f"of {denial}" if denial else ""
