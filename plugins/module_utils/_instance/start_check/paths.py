# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the host's file behind a path of the next process, and what keeps the process from using that file."""

from __future__ import annotations

import dataclasses
import os
import re
import typing as t

from ..._core.errors import Problem, host_problem
from ..._core.settings.data_directories import DataDirectories
from ..._machine.mounts import is_below, missing_mounts
from ..._machine.pinned_paths import open_pinned
from ..tls.certificates import find_access_obstacle
from .launch import Launch

_VOLUME = re.compile(r"--volume=(/[^:\s%$'\\]*):(/[^:\s%$'\\]*)(?=[:\s])")
_VOLATILE_DIRECTORIES = ("/dev", "/proc", "/run", "/sys", "/tmp", "/var/tmp")  # noqa: S108 - only compared
# The directives with which systemd creates a directory and sets its owner, and the parents of such directories.
_PARENT_BY_DIRECTIVE = {
    "CacheDirectory": "/var/cache",
    "ConfigurationDirectory": "/etc",
    "LogsDirectory": "/var/log",
    "RuntimeDirectory": "/run",
    "StateDirectory": "/var/lib",
}
_PROCESS_ROOT = "/proc/{pid}/root"
_MAX_FILE_BYTES = 1 << 22


@dataclasses.dataclass(frozen=True)
class HostFile:
    """A file at ``path`` on this host. A container reaches the file through a mount of ``mount_source``."""

    path: str
    mount_source: str = "/"


def locate(launch: Launch, path: str) -> HostFile | None:
    """Return the file that the next process sees as ``path``, or ``None`` if its present state proves nothing."""
    if launch.may_prepare_host or _may_be_in_unmanaged_image(launch, path):
        return None
    if launch.in_container:
        file = _locate_in_volumes(launch.start.unit, path)
    else:
        absolute = os.path.join(_working_directory(launch), path)
        file = HostFile(absolute) if os.path.isabs(absolute) and not is_provided_by_systemd(launch, absolute) else None
    return None if file is None or may_change_at_boot(launch, file.path) else file


def _may_be_in_unmanaged_image(launch: Launch, path: str) -> bool:
    """Return whether an unmanaged container will start again, and may have its own file at a path.

    In the settings of such a container, only the paths in volumes have been converted to the host's paths.
    """
    process = launch.start.process
    if launch.is_managed or process.keeper is None:
        return False
    inside = os.path.join(_PROCESS_ROOT.format(pid=process.pid), path.lstrip("/"))
    try:
        return not os.path.samefile(inside, path)
    except OSError:
        return os.path.islink(inside) or not is_missing(inside)


def list_volumes(unit: str) -> dict[str, str]:
    """Return the source on the host for each target of a container's ``--volume`` options."""
    return {os.path.normpath(target): os.path.normpath(source) for source, target in _VOLUME.findall(unit)}


def _locate_in_volumes(unit: str, path: str) -> HostFile | None:
    """Return the host's file behind a path in a container, or ``None`` unless a volume certainly provides the file."""
    volumes, path = list_volumes(unit), os.path.normpath(path)
    target = max((target for target in volumes if is_below(path, target)), key=len, default="")
    if not target:
        return None
    source, rest = volumes[target], os.path.relpath(path, target)
    # Another kind of option, such as --mount, may cover a part of the volume.
    is_covered = rest != "." and os.path.join(target, rest.partition("/")[0]) in unit
    on_host = os.path.normpath(os.path.join(source, rest))
    # In the container, a link that leaves the volume leads to another file.
    stays_inside = is_below(os.path.realpath(on_host), os.path.realpath(source))
    return HostFile(on_host, source) if stays_inside and not is_covered else None


def _working_directory(launch: Launch) -> str:
    """Return the base of relative paths. The result is not absolute if the unit uses ``~`` or a specifier."""
    return launch.last_value("WorkingDirectory").lstrip("-") or launch.instance.working_dir


def is_provided_by_systemd(launch: Launch, path: str) -> bool:
    """Return whether systemd creates or mounts something at or above a path when it starts the unit."""
    if launch.select("Service", "RootDirectory", "RootImage"):
        return True
    places = ["/run/credentials"]
    for name, parent in _PARENT_BY_DIRECTIVE.items():
        places += [os.path.join(parent, word.partition(":")[0]) for word in launch.words(name)]
    for mount in launch.words("BindPaths", "BindReadOnlyPaths", "MountImages"):
        places += mount.lstrip("-").split(":")[:2][-1:]
    # What a specifier stands for is unknown, so the directory before the specifier counts.
    places = [os.path.dirname(place.partition("%")[0]) if "%" in place else place for place in places]
    return any(is_below(os.path.normpath(path), os.path.normpath(place)) for place in places if place)


def may_change_at_boot(launch: Launch, path: str) -> bool:
    """Return whether a reboot precedes the start, and may create a path or mount its file system."""
    if not launch.start.after_reboot:
        return False
    is_volatile = any(is_below(os.path.realpath(path), directory) for directory in _VOLATILE_DIRECTORIES)
    return is_volatile or missing_mounts([path]) != ()


def is_prepared_by_update(launch: Launch, path: str) -> bool:
    """Return whether a path is in the data or WAL directory, which an update creates and gives to the server's user."""
    return not launch.start.after_reboot and any(
        is_below(os.path.normpath(path), directory) for directory in next_data_directories(launch)
    )


def next_data_directories(launch: Launch) -> DataDirectories:
    """Return the directories of the next process."""
    instance = launch.instance
    return DataDirectories.from_environment(launch.start.environment, instance.data_dir, instance.working_dir)


def is_missing(path: str) -> bool:
    """Return whether a path certainly does not exist. A path that cannot be examined is not missing."""
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, (FileNotFoundError, NotADirectoryError))
    return False


def find_denial(launch: Launch, file: HostFile, access: int) -> str:
    """Return the file or directory whose owner and mode deny the next process ``access``, or an empty string."""
    if launch.user is None:
        return ""
    return find_access_obstacle(file.path, launch.user, access, mount_source=file.mount_source)


def find_closed_directories(launch: Launch, files: t.Iterable[HostFile]) -> list[Problem]:
    """Return the directories above these files that the next process may not enter.

    The obstacles do not name the files, so that one directory is reported only once.
    """
    return [
        host_problem(
            "directory-inaccessible",
            f"the server's user may not enter the directory {denial}",
            "Let the server's user or group enter that directory, with chmod or chgrp.",
        )
        for denial in filter(None, (find_denial(launch, file, os.F_OK) for file in files))
    ]


def has_mount_flag(path: str, flag: int) -> bool:
    """Return whether the file system of a path is mounted with a flag, such as ``os.ST_NOEXEC``."""
    try:
        return bool(os.statvfs(path).f_flag & flag)
    except OSError:
        return False


def read_content(file: HostFile) -> bytes | None:
    """Return the content of a regular file, or ``None`` if the file is too long, or cannot be read safely."""
    try:
        with open(file.path, "rb", opener=open_pinned) as stream:
            content = stream.read(_MAX_FILE_BYTES + 1)
    except OSError:
        return None
    return content if len(content) <= _MAX_FILE_BYTES else None
