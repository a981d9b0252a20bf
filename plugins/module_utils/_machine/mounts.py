# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the mount of a path on this host or in a container, and file systems that are configured but not mounted.

This module reads the kernel's mount tables, so it works with any container engine.
"""

from __future__ import annotations

import os
import re
import typing as t

from .._core.settings.container_mappings import containing_volume
from .files import list_directory_strict, read_text

_OCTAL_ESCAPE = re.compile(r"\\([0-7]{3})")
_MEMORY_FILE_SYSTEMS = ("tmpfs", "ramfs", "devtmpfs", "rootfs")
_MEMORY_DEVICE = re.compile(r"/dev/z?ram\d+(p\d+)?")
_UPPER_DIRECTORY = re.compile(r"(?:^|,)upperdir=(/[^,]*)")


class Mount(t.NamedTuple):
    """A mount table entry: the directory ``root`` of the file system on ``device`` is mounted at ``path``.

    ``file_system`` is the type, ``source`` is usually a device file, and ``options`` are those of the file system.
    """

    device: str
    root: str
    path: str
    file_system: str = ""
    source: str = ""
    options: str = ""


def host_path(pid: int, path: str) -> str:
    """Return the path on this host of the file that a containerized process sees as ``path``.

    Return an empty string if the file does not exist, or is not on a volume or bind mount that this host can see.
    """
    inner, outer = read_mounts(pid), read_mounts()
    # Try volume paths last: an engine may mount a host directory there only while the container runs.
    for candidate in sorted(
        host_path_candidates(os.path.normpath(path), inner, outer), key=lambda found: bool(containing_volume(found))
    ):
        try:
            if os.path.samefile(candidate, f"/proc/{pid}/root{path}"):
                return candidate
        except OSError:
            continue
    return ""


def read_mounts(pid: int | None = None) -> tuple[Mount, ...]:
    """Return the mounts that a process sees, by default this process. An unreadable table has no mounts."""
    return parse_mountinfo(read_text(f"/proc/{'self' if pid is None else pid}/mountinfo"))


def parse_mountinfo(mountinfo: str) -> tuple[Mount, ...]:
    """Parse the content of ``/proc/PID/mountinfo``. Later mounts come first, because they hide earlier mounts."""
    mounts = []
    for line in reversed(mountinfo.splitlines()):
        mount, _separator, file_system = line.partition(" - ")
        row = mount.split(" ")
        if len(row) > 4:
            root, path = unescape_mount_path(row[3]), unescape_mount_path(row[4])
            mounts.append(Mount(row[2], root, path, *file_system.split(" ")[:3]))
    return tuple(mounts)


def find_mount(path: str, mounts: t.Sequence[Mount]) -> Mount | None:
    """Return the mount of an existing path without symbolic links, or ``None`` if ``mounts`` lacks that mount.

    :raises OSError: the path cannot be examined.
    """
    number = os.stat(path).st_dev
    device = f"{os.major(number)}:{os.minor(number)}"
    # The device rules out hidden mounts, but a file on Btrfs or on an overlay has another device than its mount.
    containing = (mount for mount in mounts if is_below(path, mount.path))
    return max(containing, key=lambda mount: (mount.device == device, len(mount.path)), default=None)


def is_in_memory(mount: Mount, mounts: t.Sequence[Mount]) -> bool:
    """Return whether a mount, or the upper directory of an overlay, is known to keep its files only in memory."""
    upper = _UPPER_DIRECTORY.search(mount.options) if mount.file_system == "overlay" else None
    directory = unescape_mount_path(upper.group(1)) if upper else ""
    if os.path.isdir(directory):  # a container cannot see the upper directory of its root
        mount = find_mount(os.path.realpath(directory), mounts) or mount
    return mount.file_system in _MEMORY_FILE_SYSTEMS or bool(_MEMORY_DEVICE.fullmatch(mount.source))


def host_path_candidates(path: str, inner: t.Sequence[Mount], outer: t.Sequence[Mount]) -> t.Iterator[str]:
    """Yield the paths at which a host may have the file that a container sees as ``path``.

    ``inner`` is the mount table of the container, and ``outer`` is the mount table of the host. Nothing is yielded for
    a file on the container's root file system, which disappears with the container.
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
    """Return whether ``path`` is ``directory`` or is inside it, without resolving ``..`` or symbolic links."""
    return path == directory or path.startswith(directory.rstrip("/") + "/")


def unescape_mount_path(field: str) -> str:
    """Decode the octal escapes in a path from a mount table."""
    return _OCTAL_ESCAPE.sub(lambda match: chr(int(match.group(1), 8)), field)


# --- File systems that are configured but not mounted, and may hold data that seems to be lost ---

# The directories that systemd loads units from. Generators add mount units that /etc/fstab does not list.
_UNIT_DIRECTORIES = (
    "etc/systemd/system",
    "run/systemd/system",
    "run/systemd/generator",
    "run/systemd/generator.late",
    "usr/local/lib/systemd/system",
    "usr/lib/systemd/system",
    "lib/systemd/system",
)
_MOUNT_UNIT_SUFFIX = ".mount"
_HEX_ESCAPE = re.compile(rb"\\x([0-9a-f]{2})")


def missing_mounts(paths: t.Iterable[str], *, root: str = "/") -> tuple[str, ...] | None:
    """Return the configured mount points at, above or below ``paths`` where no file system is mounted.

    Mount points are configured in ``/etc/fstab`` or by mount units. Return ``None`` if that configuration cannot be
    read. ``root`` is for tests.
    """
    places = {resolved for path in paths for resolved in (os.path.normpath(path), os.path.realpath(path))}
    try:
        configured = _fstab_mount_points(os.path.join(root, "etc/fstab")) | _unit_mount_points(root)
    except OSError:
        return None
    mounted = _mount_points(read_text(os.path.join(root, "proc/self/mounts")))
    concerned = (
        point for point in configured if any(is_below(path, point) or is_below(point, path) for path in places)
    )
    return tuple(sorted(point for point in concerned if not {point, os.path.realpath(point)} & mounted))


def unmounted_parent(path: str, *, root: str = "/") -> str:
    """Return the mount point at or above ``path`` that the administrator has configured, but that is not mounted.

    Return an empty string if there is no such mount point, or if that is unknown. Mount units of the distribution do
    not count, because units such as ``tmp.mount`` are installed without being enabled. ``root`` is for tests.
    """
    os.path.exists(os.path.join(path, "."))  # triggers an automount
    units = os.path.join(root, "etc/systemd/system")
    try:
        names = [name for name in list_directory_strict(units) if name.endswith(_MOUNT_UNIT_SUFFIX)]
        configured = _fstab_mount_points(os.path.join(root, "etc/fstab"))
    except OSError:
        return ""
    unmasked = [name for name in names if read_text(os.path.join(units, name))]
    configured |= {_unescape_unit_name(name[: -len(_MOUNT_UNIT_SUFFIX)]) for name in unmasked}
    # A unit's sandbox has a bind mount for each writable directory, so only systemd's own table shows what is mounted.
    tables = (read_text(os.path.join(root, f"proc/{process}/mounts")) for process in ("1", "self"))
    mounted = _mount_points(next(filter(None, tables), ""))
    resolved = {os.path.realpath(point) for point in configured if _contains(point, path)} - {"/"}
    return min(resolved - mounted, default="") if mounted else ""


def _contains(mount_point: str, path: str) -> bool:
    """Return whether ``path`` is at or below a mount point, which is not touched because its server may not answer."""
    return any(is_below(place, mount_point) for place in (os.path.normpath(path), os.path.realpath(path)))


def _fstab_mount_points(path: str) -> set[str]:
    """Return the mount points in an fstab file, except ``autofs`` entries. A missing file has no mount points."""
    try:
        with open(path, encoding="utf-8", errors="replace") as stream:
            return _mount_points(stream.read())
    except FileNotFoundError:
        return set()


def _unit_mount_points(root: str) -> set[str]:
    """Return the mount points of the ``*.mount`` files in ``_UNIT_DIRECTORIES``, whether or not they are enabled.

    systemd requires the name of such a unit to be its escaped path.

    :raises OSError: a unit directory exists but cannot be read.
    """
    names = {name for directory in _UNIT_DIRECTORIES for name in list_directory_strict(os.path.join(root, directory))}
    return {
        _unescape_unit_name(name[: -len(_MOUNT_UNIT_SUFFIX)]) for name in names if name.endswith(_MOUNT_UNIT_SUFFIX)
    }


def _unescape_unit_name(escaped: str) -> str:
    """Convert a path that is escaped for a systemd unit name, such as ``var-lib-etcd``, back to an absolute path."""
    path = os.fsencode("/" + escaped.replace("-", "/").lstrip("/"))
    return os.path.normpath(os.fsdecode(_HEX_ESCAPE.sub(lambda match: bytes([int(match.group(1), 16)]), path)))


def _mount_points(table: str) -> set[str]:
    """Return the mount points in a table that has the format of ``/etc/fstab``.

    ``autofs`` entries are left out, because an automount point that has not been triggered has nothing mounted.
    """
    rows = (line.split() for line in table.splitlines())
    return {
        os.path.normpath(unescape_mount_path(row[1]))
        for row in rows
        if len(row) > 2 and not row[0].startswith("#") and row[2] != "autofs"
    }
