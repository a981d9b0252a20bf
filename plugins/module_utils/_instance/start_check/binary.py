# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the server's user can execute the etcd binary. A running process no longer needs its binary."""

from __future__ import annotations

import os
import typing as t

from ..._core.errors import Problem, host_problem
from ..._core.settings.unit import split_words
from ..._deployment.files import RELEASE
from ..._machine.files import read_text
from ..._machine.mounts import is_below, unescape_mount_path
from .launch import Launch, command_prefix
from .paths import HostFile, find_closed_directories, find_denial, has_mount_flag, is_missing, locate


def find_binary_obstacles(launch: Launch, *, root: str = "/") -> t.Iterator[Problem]:
    """Yield the reason why the program of the unit or Procfile entry could not be executed. ``root`` is for tests."""
    start, path = launch.start, _find_program(launch)
    file = locate(launch, path) if os.path.isabs(path) and not launch.in_container else None
    if file is None:
        return
    # The run installs the release, and replaces a binary with a wrong mode.
    if is_missing(path) and not start.is_dry_run:
        yield host_problem("binary-unusable", f"{path} does not exist", f"Install {path} again.")
        return
    link = [HostFile(os.path.join(launch.instance.config_dir, RELEASE))] if launch.is_managed else []
    closed = find_closed_directories(launch, [file, *link])
    denial = "" if start.is_dry_run else find_denial(launch, file, os.X_OK)
    yield from closed
    if denial and not closed:
        yield host_problem(
            "binary-unusable", f"the server's user may not execute {denial}", f"Run `chmod a+rx {path}`."
        )
    elif has_mount_flag(path, os.ST_NOEXEC) and (not start.after_reboot or _has_noexec_in_fstab(path, root)):
        yield host_problem(
            "binary-unusable",
            f"{path} is on a file system that is mounted with noexec",
            "Mount that file system without noexec, and remove the option from /etc/fstab.",
        )


def _find_program(launch: Launch) -> str:
    """Return the program that will start, or an empty string if the program is unknown."""
    if not launch.start.after_reboot or launch.instance.deployment == "procfile":
        return os.path.join(launch.start.release, "etcd")
    for command in launch.select("Service", "ExecStart")[-1:]:
        words = split_words(command.value[len(command_prefix(command)) :])
        return words[0] if words and not set(words[0]) & set("%$") else ""
    return ""


def _has_noexec_in_fstab(path: str, root: str) -> bool:
    """Return whether ``/etc/fstab`` has the option ``noexec`` for the mount point of a path."""
    rows = [line.split() for line in read_text(os.path.join(root, "etc/fstab")).splitlines()]
    options = {unescape_mount_path(row[1]): row[3] for row in rows if len(row) > 3 and not row[0].startswith("#")}
    resolved = os.path.realpath(path)
    mount_point = max((point for point in options if is_below(resolved, point)), key=len, default="")
    return "noexec" in options.get(mount_point, "").split(",")
