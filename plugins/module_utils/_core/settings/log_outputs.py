# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out where a server writes its log, from the setting ``log-outputs``. This module does no I/O."""

from __future__ import annotations

import posixpath
import typing as t

from .server_settings import ServerSettings, split_list
from .unit import in_container, path_in_volume

# What the service manager records.
_STREAMS = ("default", "stderr", "stdout", "systemd/journal", "/dev/stderr", "/dev/stdout")


def list_log_files(environment: t.Mapping[str, str]) -> list[str]:
    """Return the files in ``log-outputs``, as the server sees them."""
    paths = [output[len("file://") :] if output.startswith("file://") else output for output in _outputs(environment)]
    return [path for path in paths if path not in _STREAMS and not path.startswith(("/dev/", "/proc/"))]


def find_exclusive_log_file(environment: t.Mapping[str, str], unit: str = "", working_dir: str = "/") -> str:
    """Return the host's path of the log file if the service manager does not get the log, or else an empty string."""
    files = list_log_files(environment)
    if not files or any(output in _STREAMS for output in _outputs(environment)):
        return ""
    return path_in_volume(unit, files[0]) if in_container(unit) else posixpath.join(working_dir, files[0])


def _outputs(environment: t.Mapping[str, str]) -> tuple[str, ...]:
    """Return the items of ``log-outputs``."""
    return split_list(ServerSettings(environment).value("log-outputs"))
