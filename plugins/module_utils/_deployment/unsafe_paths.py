# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and correct the paths of an instance that root relies on, but that another user can change.

Changing the owner of a file does not make its content trustworthy. So only directories, and binaries that the
collection cannot obtain itself, are given to root. Other files are written again, reinstalled or moved aside.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import stat
import tempfile
import typing as t

from .._core.errors import DataError, Refused
from .._core.model import NestedDirectory, UnsafePath
from .._core.version import Version
from .._machine.files import list_directory, reporting_os_errors, sync
from .._machine.mounts import is_below
from .._machine.trust import (
    UntrustedPath,
    advise_on_untrusted,
    give_to_root,
    holds_etcd_data,
    is_changeable_by_others,
    iter_untrusted,
)
from .files import COMMAND, CONTAINER, ENVIRONMENT, ETCDCTL, RECORDS, RELEASE, is_untrusted_record

GIVE_TO_ROOT, REWRITE, REINSTALL, MOVE_ASIDE, REFUSE = "take-over", "rewrite", "reinstall", "move-aside", "refuse"

_RELEASE_FILES = ("etcd", "etcdctl", "etcdutl", "release.json")
_GENERATED = (ENVIRONMENT, CONTAINER, RELEASE, COMMAND, ETCDCTL)


@dataclasses.dataclass(frozen=True)
class InstancePaths:
    """The paths of an instance. ``release_dir`` and ``release`` are ignored unless they are absolute paths.

    ``release`` is the desired release. ``writable`` are the directories in which the server must be able to write.
    """

    config_dir: str
    service_user: str
    release_dir: str = ""
    release: str = ""
    writable: tuple[str, ...] = ()


def writable_directories(data_dir: str, wal_dir: str | None) -> tuple[str, ...]:
    """Return the directories in which etcd must be able to write: ``data_dir``, and any ``wal_dir`` with its parent.

    etcd creates a separate WAL directory next to its final path and then renames it.
    """
    return (data_dir, wal_dir, os.path.dirname(os.path.normpath(wal_dir))) if wal_dir else (data_dir,)


def has_trusted_files(release: str) -> bool:
    """Return whether only root can write the binaries and the manifest of a release. Ignore the directories.

    Missing files count as trusted. Return true if this process is not root, and false if a file cannot be examined.
    """
    with contextlib.suppress(OSError):
        return os.geteuid() != 0 or not any(
            is_changeable_by_others(os.path.join(release, name)) for name in _RELEASE_FILES
        )
    return False


def find_unsafe_paths(paths: InstancePaths) -> tuple[UnsafePath, ...]:
    """Return the paths of an instance that another user can change, each with its correction, parents first.

    The result is empty if this process is not root, because there are then no privileges to protect.
    """
    if os.geteuid() != 0:
        return ()
    found: dict[str, UnsafePath] = {}
    for search in (_search_directories, _search_config_files, _search_binaries):
        with contextlib.suppress(OSError):  # root cannot use a path that it cannot examine
            for unsafe in search(paths):
                found.setdefault(unsafe.path, unsafe)
    return tuple(found.values())


def find_nested_directories(paths: InstancePaths, backup_dir: str) -> tuple[NestedDirectory, ...]:
    """Return the directories of root that are inside a directory of the server, even if neither exists yet."""
    if os.geteuid() != 0 or paths.service_user == "root":
        return ()
    directories_of_root = {
        "backup_dir": backup_dir,
        "config_dir": paths.config_dir,
        "release_dir": paths.release_dir,
        "release_path": "" if is_below(paths.release, paths.release_dir) else paths.release,
    }
    directories_of_server = _list_directories_of_server(paths.writable)
    nested = []
    for option, path in directories_of_root.items():
        # A run gives the server's parent directory to root for the configuration or a release, but not for backups.
        own_parents = _list_parents_of_server(paths) if option == "backup_dir" else []
        parents = [directory for directory in (*directories_of_server, *own_parents) if _leads_through(path, directory)]
        if parents:
            nested.append(NestedDirectory(option, path, min(parents, key=len)))
    return tuple(nested)


def _list_directories_of_server(writable: t.Sequence[str]) -> list[str]:
    """Return the result of ``writable_directories`` without the WAL's parent if root can trust that parent.

    An existing parent keeps its owner, whereas a missing parent is created for the server's user.
    """
    directories = list(writable[:2])
    for parent in writable[2:]:
        with contextlib.suppress(OSError):
            is_shared = os.path.exists(parent) and os.stat(parent).st_mode & stat.S_ISVTX
            if not os.path.exists(parent) or (is_changeable_by_others(os.path.realpath(parent)) and not is_shared):
                directories.append(parent)
    return directories


def _list_parents_of_server(paths: InstancePaths) -> list[str]:
    """Return the directories of the server's user on the way to its data, such as /var/lib/etcd of Debian's package."""
    with contextlib.suppress(OSError):
        untrusted = (component for directory in paths.writable for component in iter_untrusted(directory))
        return [component.path for component in untrusted if component.owner == paths.service_user]
    return []


def _leads_through(path: str, directory: str) -> bool:
    """Return whether an absolute path is inside a directory, as it is written or after its links are resolved."""
    return os.path.isabs(path) and any(
        is_below(resolve(path), resolve(directory)) for resolve in (os.path.normpath, os.path.realpath)
    )


def correct_unsafe_paths(paths: InstancePaths, *, check_mode: bool) -> list[str]:
    """Give unsafe directories and binaries to root, and move untrusted records aside. Return the actions as phrases.

    Generated files and releases are not corrected here: ``Files`` rewrites the generated files, and the module
    ``release`` reinstalls releases.

    :raises Refused: a path cannot safely be given to root, is still unsafe after its correction, or (except in check
        mode) belongs to a release that has not been reinstalled.
    :raises DataError: a path cannot be changed.
    """
    actions: list[str] = []
    while True:
        found = find_unsafe_paths(paths)
        _refuse_uncorrectable(found, check_mode=check_mode)
        pending = [unsafe for unsafe in found if unsafe.correction in (GIVE_TO_ROOT, MOVE_ASIDE)]
        if check_mode or not pending:
            return actions + [_describe(unsafe) for unsafe in pending]
        # One path at a time: until its parent is corrected, the other user can still replace what was found below.
        unsafe = pending[0]
        if _describe(unsafe) in actions:  # the file system ignores owners or modes
            raise _refusal(unsafe)
        with reporting_os_errors(unsafe.path, "corrected", DataError):
            (give_to_root if unsafe.correction == GIVE_TO_ROOT else _move_aside)(unsafe.path)
        actions.append(_describe(unsafe))


def _refuse_uncorrectable(found: t.Iterable[UnsafePath], *, check_mode: bool) -> None:
    """Raise ``Refused`` for a path that cannot be corrected or, outside check mode, still needs reinstalling."""
    for unsafe in found:
        if unsafe.correction == REFUSE or (unsafe.correction == REINSTALL and not check_mode):
            raise _refusal(unsafe)


def _refusal(unsafe: UnsafePath) -> Refused:
    """Build the error for a path that another user can change."""
    return Refused(
        f"{unsafe.path} {unsafe.reason}, so another user could replace what root reads or runs.",
        remedy=advise_on_untrusted(unsafe.path),
    )


def _describe(unsafe: UnsafePath) -> str:
    """Describe a ``GIVE_TO_ROOT`` or ``MOVE_ASIDE`` correction, such as ``make PATH writable by root only``."""
    if unsafe.correction == GIVE_TO_ROOT:
        return f"make {unsafe.path} writable by root only"
    return f"move {unsafe.path} aside, as another user could change it"


def _move_aside(path: str) -> None:
    """Move a path into a new private directory ``untrusted-*`` next to it."""
    directory, name = os.path.split(path)
    os.rename(path, os.path.join(tempfile.mkdtemp(prefix="untrusted-", dir=directory), name))
    sync(directory)


def _search_directories(paths: InstancePaths) -> t.Iterator[UnsafePath]:
    """Yield the unsafe components of the paths to the configuration and release directories."""
    for directory in filter(os.path.isabs, (paths.config_dir, paths.release_dir, paths.release)):
        for untrusted in iter_untrusted(directory):
            yield _classify(untrusted, directory, paths, GIVE_TO_ROOT)


def _search_config_files(paths: InstancePaths) -> t.Iterator[UnsafePath]:
    """Yield the generated files and the records in the configuration directory that another user can change."""
    for name in list_directory(paths.config_dir):
        path = os.path.join(paths.config_dir, name)
        # These names belong to the collection, so the entries can be replaced regardless of their owner.
        if name in _GENERATED and is_changeable_by_others(path):
            yield UnsafePath(path, "can be changed by another user", REWRITE)
        elif name in RECORDS and is_untrusted_record(path):
            yield UnsafePath(path, "can be changed by another user", MOVE_ASIDE)


def _search_binaries(paths: InstancePaths) -> t.Iterator[UnsafePath]:
    """Yield the unsafe components of the paths to the desired release's binaries and manifest."""
    if not os.path.isabs(paths.release):
        return
    # Decide by the location, because a user who can change the release can also remove its manifest.
    parent, version = os.path.split(os.path.normpath(paths.release))
    is_managed = parent == os.path.normpath(paths.release_dir) and Version.parse_or_none(version) is not None
    for name in _RELEASE_FILES:
        path = os.path.join(paths.release, name)
        for untrusted in iter_untrusted(path):
            yield _classify(untrusted, path, paths, REINSTALL if is_managed else GIVE_TO_ROOT)


def _classify(untrusted: UntrustedPath, destination: str, paths: InstancePaths, correction: str) -> UnsafePath:
    """Choose the correction for an untrusted component of the path to ``destination``."""
    mode = os.lstat(untrusted.path).st_mode
    is_destination = untrusted.path == os.path.realpath(destination)
    is_needed_by_server = untrusted.path in map(os.path.realpath, paths.writable) or holds_etcd_data(untrusted.path)
    # Root may have opened a parent directory to others on purpose, and a link may lead anywhere.
    is_ours = untrusted.owner == paths.service_user != "root" or (untrusted.owner == "root" and is_destination)
    if is_destination and correction == REINSTALL:
        return UnsafePath(untrusted.path, untrusted.reason, REINSTALL)
    if not is_ours or is_needed_by_server or stat.S_ISLNK(mode) or mode & stat.S_ISVTX:
        return UnsafePath(untrusted.path, untrusted.reason, REFUSE)
    return UnsafePath(untrusted.path, untrusted.reason, GIVE_TO_ROOT)
