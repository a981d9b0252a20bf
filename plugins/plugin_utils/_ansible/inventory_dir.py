# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Locate and move the directories that the collection keeps next to an inventory on the controller.

    .etcd/pki/CLUSTER        CAs
    .etcd/backups/CLUSTER    copies of snapshots

If a directory is given as the inventory, Ansible parses every file in it as an inventory, except for a few names such
as hidden files. Earlier versions used the legacy paths ``pki`` and ``backups``, without ``.etcd``. Legacy directories
stay in use, and are only moved if Ansible would parse them.
"""

from __future__ import annotations

import contextlib
import errno
import glob
import os
import re
import typing as t

from ...module_utils._machine.files import read_text, remove_file, write_atomically
from ...module_utils._machine.locks import file_lock
from .compat import ansible_setting, is_ignored_in_inventory
from .team_access import make_secret_directory

HIDDEN = ".etcd"

# The lock is a file in the directory that is moved, because any user who can read a directory could lock the directory
# itself.
_MOVE_LOCK = ".move.lock"
_IGNORED_IN_GIT = ("*.db", "*.db.json", "*.db.ids", ".quorum.etcd-*")
_LEGACY_PATH = re.compile(r"(?P<inventory>(?:.*/)?)(?P<name>(?:pki|backups)/.+)", re.DOTALL)


def existing_path(path: str) -> str:
    """Return ``path``, or its legacy path without ``.etcd`` if only the legacy path exists."""
    legacy = _legacy_path(path)
    return legacy if not os.path.exists(path) and os.path.exists(legacy) else path


def follow_move(stored_path: str) -> str:
    """Return where a directory is now, given the path that a run has stored before the directory may have moved."""
    legacy = _LEGACY_PATH.fullmatch(stored_path)
    if legacy is None or os.path.exists(stored_path):
        return stored_path
    return f"{legacy['inventory']}{HIDDEN}/{legacy['name']}"


@contextlib.contextmanager
def locked_against_move(path: str) -> t.Iterator[str]:
    """Yield ``existing_path(path)``, and keep other runs from moving the directory during the context.

    Only a directory at its legacy path can be moved, so only that directory is locked, and only if ``path`` is the
    hidden path (below ``.etcd``).
    """
    with contextlib.ExitStack() as stack:
        if _inventory_directory(path):
            # If the lock cannot be created, the legacy directory does not exist, or this user cannot move it either.
            with contextlib.suppress(OSError):
                stack.enter_context(file_lock(os.path.join(_legacy_path(path), _MOVE_LOCK)))
        yield existing_path(path)


def ignore_snapshots_in_git(directory: str) -> None:
    """Add the missing snapshot patterns to a directory's ``.gitignore``, and create that file if needed.

    The patterns do not match ``cluster.json``, which is meant to be committed.

    :raises OSError: ``.gitignore`` cannot be written.
    """
    path = os.path.join(directory, ".gitignore")
    lines = read_text(path).splitlines()
    missing = [pattern for pattern in _IGNORED_IN_GIT if pattern not in lines]
    if missing:
        write_atomically(path, "".join(f"{line}\n" for line in (*lines, *missing)), 0o644)


def ignore_earlier_snapshots_in_git(directory: str) -> None:
    """Add the snapshot patterns to ``.gitignore`` in ``directory`` and each ``DIRECTORY-*``, if it has ``*.db`` files.

    An earlier version may have copied snapshots there without a ``.gitignore``. Write errors are ignored.
    """
    pattern = glob.escape(existing_path(directory))
    for snapshot_directory in {
        os.path.dirname(path) for end in ("", "-*") for path in glob.glob(f"{pattern}{end}/*.db")
    }:
        with contextlib.suppress(OSError):  # the project may be read-only, as in AWX
            ignore_snapshots_in_git(snapshot_directory)


def common_default_directory(paths: t.Sequence[str]) -> str:
    """Choose one default directory for a cluster whose hosts come from inventories in different directories.

    Return an empty string unless all paths have the same ending after ``/.etcd/``, such as ``pki/etcd``.
    """
    names = {path.rpartition(f"/{HIDDEN}/")[2] for path in paths if _inventory_directory(path)}
    if len(names) != 1 or not all(map(_inventory_directory, paths)):
        return ""
    return next((path for path in paths if os.path.exists(existing_path(path))), paths[0])


def inventory_sources(variables: t.Mapping[str, t.Any]) -> tuple[str, ...]:
    """Return the inventory sources of this run, followed by Ansible's setting ``DEFAULT_HOST_LIST``."""
    return (*(variables.get("ansible_inventory_sources") or ()), *ansible_setting("DEFAULT_HOST_LIST"))


def move_out_of_inventory(
    paths: t.Mapping[str, str], sources: t.Collection[str], *, check_mode: bool
) -> tuple[list[str], list[str]]:
    """Move legacy directories that Ansible would parse as an inventory to their hidden paths below ``.etcd``.

    A path that the user has configured is never moved, and causes a warning if Ansible parses it.

    :param paths: maps each path that the collection writes to the name of the variable that sets the path.
    :returns: notes about the moved directories, and warnings about paths that Ansible still parses.
    """
    notes, warnings = [], []
    for path, variable in paths.items():
        former = _legacy_path(path)
        if not is_parsed_as_inventory(former, sources) or (
            former != path and not os.path.isdir(os.path.dirname(former))
        ):
            continue
        problem = f"Ansible reads {former} as an inventory"
        if former == path:
            warnings.append(f"{problem}: set {variable} to a path elsewhere, or to a name that begins with a dot")
        elif check_mode:
            notes += [f"{problem}: it will be moved to {path}"] if os.path.isdir(former) else []
        else:
            try:
                notes += [f"{former} is now {path}: Ansible read it as an inventory"] if _move(former, path) else []
            except OSError as error:
                warnings.append(f"{problem}, and it cannot be moved to {path}: {error.strerror}. Move it there")
    return notes, warnings


def is_parsed_as_inventory(path: str, sources: t.Iterable[str]) -> bool:
    """Return whether Ansible parses a path as an inventory, because it is inside a directory among ``sources``."""
    for source in map(os.path.abspath, filter(os.path.isdir, sources)):
        below = os.path.relpath(os.path.abspath(path), source).split(os.sep)
        if below[0] not in (os.pardir, os.curdir) and not any(map(is_ignored_in_inventory, below)):
            return True
    return False


def _move(former: str, path: str) -> bool:
    """Move the legacy directory ``former`` to its hidden ``path``. Return ``False`` if ``former`` no longer exists.

    A lock ensures that only one of several concurrent runs moves the directory.

    :raises OSError: the directory cannot be moved, or the directory or its parent is a symbolic link, whose target
        others may use too.
    """
    parent = os.path.dirname(former)
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(FileNotFoundError):  # another run has moved it
            stack.enter_context(file_lock(os.path.join(former, _MOVE_LOCK)))
        moves = os.path.isdir(former)
        if moves:
            if os.path.islink(former) or os.path.islink(parent):
                raise OSError(errno.ELOOP, "it is a symbolic link")
            make_secret_directory(os.path.dirname(path))
            os.rename(former, path)
            remove_file(os.path.join(path, _MOVE_LOCK))
        with contextlib.suppress(OSError):  # Ansible cannot parse an empty directory either
            os.rmdir(parent)
    return moves


def _legacy_path(path: str) -> str:
    """Return a path without its last component ``.etcd``, if it has such a component."""
    inventory = _inventory_directory(path)
    return os.path.join(inventory, path[len(inventory) + len(HIDDEN) + 2 :]) if inventory else path


def _inventory_directory(path: str) -> str:
    """Return the part of a path before its last ``/.etcd/``, or an empty string if the path has no such component."""
    return path.rpartition(f"/{HIDDEN}/")[0]
