# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where containers have the files of this host, and mounts that are configured and missing.

Read from the kernel's tables of mounts, so that it works with any container engine.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._core.settings.container_mappings import volume_of
from .files import names_in, read_text

_OCTAL = re.compile(r"\\([0-7]{3})")


class Mount(t.NamedTuple):
    """A mounted file system: the directory ``root`` of ``device`` is at ``path``."""

    device: str
    root: str
    path: str


def host_path(pid: int, path: str) -> str:
    """The path on this host of a file that a process knows as ``path``; empty if only its container has the file."""
    inner, outer = mounts(read_text(f"/proc/{pid}/mountinfo")), mounts(read_text("/proc/self/mountinfo"))
    # An engine may have mounted a directory of the host as its volume, as long as the container runs.
    for candidate in sorted(candidates(os.path.normpath(path), inner, outer), key=lambda found: bool(volume_of(found))):
        try:
            if os.path.samefile(candidate, f"/proc/{pid}/root{path}"):
                return candidate
        except OSError:
            continue
    return ""


def mounts(mountinfo: str) -> tuple[Mount, ...]:
    """The mounts in a text of the kernel, the last ones first: they hide others at the same path."""
    rows = [line.split(" ") for line in mountinfo.splitlines()]
    return tuple(Mount(row[2], plain(row[3]), plain(row[4])) for row in reversed(rows) if len(row) > 4)


def candidates(path: str, inner: t.Sequence[Mount], outer: t.Sequence[Mount]) -> t.Iterator[str]:
    """Where a host with the mounts ``outer`` may have a file that a container with the mounts ``inner`` has at a path.

    What is mounted at the root of a container ends with it.
    """
    mount = max(
        (mount for mount in inner if is_below(path, mount.path)), key=lambda mount: len(mount.path), default=None
    )
    if mount is None or mount.path == "/":
        return
    on_device = os.path.normpath(os.path.join(mount.root, os.path.relpath(path, mount.path)))
    for other in outer:
        if other.device == mount.device and is_below(on_device, other.root):
            yield os.path.normpath(os.path.join(other.path, os.path.relpath(on_device, other.root)))


def is_below(path: str, directory: str) -> bool:
    """Whether a path is this directory or something in it."""
    return path == directory or path.startswith(directory.rstrip("/") + "/")


def plain(field: str) -> str:
    """A path in a table of mounts, in which some characters are octal numbers."""
    return _OCTAL.sub(lambda match: chr(int(match.group(1), 8)), field)


# --- Mounts that are configured and missing: what seems to be lost may be on their file systems ---

# Where systemd reads units from, with those that it generates for file systems that /etc/fstab does not have.
_UNIT_DIRECTORIES = (
    "etc/systemd/system",
    "run/systemd/system",
    "run/systemd/generator",
    "run/systemd/generator.late",
    "usr/local/lib/systemd/system",
    "usr/lib/systemd/system",
    "lib/systemd/system",
)
_SUFFIX = ".mount"
_HEXADECIMAL = re.compile(rb"\\x([0-9a-f]{2})")


def missing_mounts(paths: t.Iterable[str], *, root: str = "/") -> tuple[str, ...] | None:
    """The configured mount points at, above and below these paths where no file system is mounted.

    ``None`` if the configuration cannot be read. ``root`` is for tests.
    """
    places = {resolved for path in paths for resolved in (os.path.normpath(path), os.path.realpath(path))}
    try:
        configured = _in_fstab(os.path.join(root, "etc/fstab")) | _in_units(root)
    except OSError:
        return None
    mounted = _mount_points(read_text(os.path.join(root, "proc/self/mounts")))
    concerned = (
        point for point in configured if any(is_below(path, point) or is_below(point, path) for path in places)
    )
    return tuple(sorted(point for point in concerned if not {point, os.path.realpath(point)} & mounted))


def _in_fstab(path: str) -> set[str]:
    try:
        with open(path, encoding="utf-8", errors="replace") as stream:
            return _mount_points(stream.read())
    except FileNotFoundError:
        return set()


def _in_units(root: str) -> set[str]:
    """The mount points of all mount units. systemd requires that their names are the escaped paths."""
    names = {name for directory in _UNIT_DIRECTORIES for name in names_in(os.path.join(root, directory))}
    return {_path_of(name[: -len(_SUFFIX)]) for name in names if name.endswith(_SUFFIX)}


def _path_of(escaped: str) -> str:
    path = os.fsencode("/" + escaped.replace("-", "/").lstrip("/"))
    return os.path.normpath(os.fsdecode(_HEXADECIMAL.sub(lambda match: bytes([int(match.group(1), 16)]), path)))


def _mount_points(table: str) -> set[str]:
    """Those in a table with the format of ``/etc/fstab``. Where an automount only waits, nothing is mounted yet."""
    rows = (line.split() for line in table.splitlines())
    return {
        os.path.normpath(plain(row[1]))
        for row in rows
        if len(row) > 2 and not row[0].startswith("#") and row[2] != "autofs"
    }
