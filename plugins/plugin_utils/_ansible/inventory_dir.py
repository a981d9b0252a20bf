# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the collection keeps beside an inventory. Runs on the controller.

    .etcd/pki/CLUSTER        certificate authorities
    .etcd/backups/CLUSTER    copies of snapshots

If a directory is given as inventory, Ansible reads everything in it as hosts, except for a few names such as those that
begin with a dot. Earlier versions had ``pki`` and ``backups`` there. They stay in use, and are moved out of directories
that Ansible reads.
"""

from __future__ import annotations

import contextlib
import errno
import glob
import os
import re
import typing as t

from ...module_utils._machine.files import held, read_text, remove_file, write_whole
from .compat import ansible_setting, is_ignored_in_inventory

HIDDEN = ".etcd"

# A file in the directory that is moved. Any user who can read a directory could lock the directory itself.
_MOVE_LOCK = ".move.lock"
_IGNORED_IN_GIT = ("*.db", "*.db.json", "*.db.ids", ".quorum.etcd-*")
_FORMER = re.compile(r"(?P<inventory>(?:.*/)?)(?P<name>(?:pki|backups)/.+)", re.DOTALL)


def existing(path: str) -> str:
    """The path, or its other one if only that exists.

    Another run may be moving the directory to the hidden name: the first look is repeated.
    """
    other = _other(path)
    return next((candidate for candidate in (path, other, path) if os.path.exists(candidate)), path)


@contextlib.contextmanager
def unmoved(path: str) -> t.Iterator[str]:
    """Yield the existing path, which no run moves meanwhile. Only a directory with its former name can be moved."""
    with contextlib.ExitStack() as stack:
        if _inventory_of(path):
            # Where a run cannot create the lock, there is no such directory, or the run cannot move it either.
            with contextlib.suppress(OSError):
                stack.enter_context(held(os.path.join(_other(path), _MOVE_LOCK)))
        yield existing(path)


def ignore_snapshots_in_git(directory: str) -> None:
    """Keep git from adding the snapshots in a directory. The file ``cluster.json`` beside them is to be committed.

    :raises OSError: ``.gitignore`` cannot be written.
    """
    path = os.path.join(directory, ".gitignore")
    lines = read_text(path).splitlines()
    missing = [pattern for pattern in _IGNORED_IN_GIT if pattern not in lines]
    if missing:
        write_whole(path, "".join(f"{line}\n" for line in (*lines, *missing)), 0o644)


def ignore_earlier_snapshots_in_git(directory: str) -> None:
    """Do the same for snapshots that an earlier release has copied, also for other clusters of the same name."""
    pattern = glob.escape(existing(directory))
    for snapshot_directory in {
        os.path.dirname(path) for end in ("", "-*") for path in glob.glob(f"{pattern}{end}/*.db")
    }:
        with contextlib.suppress(OSError):  # the project may be read-only, as in AWX
            ignore_snapshots_in_git(snapshot_directory)


def shared(paths: t.Sequence[str]) -> str:
    """The directory of a cluster whose hosts are in several inventories; empty if their variables name others."""
    names = {path.rpartition(f"/{HIDDEN}/")[2] for path in paths if _inventory_of(path)}
    if len(names) != 1 or not all(map(_inventory_of, paths)):
        return ""
    return next((path for path in paths if os.path.exists(existing(path))), paths[0])


def inventory_sources(variables: t.Mapping[str, t.Any]) -> tuple[str, ...]:
    """Return the inventories of this run, and those that other runs use by default."""
    return (*(variables.get("ansible_inventory_sources") or ()), *ansible_setting("DEFAULT_HOST_LIST"))


def keep_out(
    paths: t.Mapping[str, str], sources: t.Collection[str], *, check_mode: bool
) -> tuple[list[str], list[str]]:
    """Keep what the collection writes out of the directories that Ansible reads as inventories.

    :param paths: what is written, each with the variable that it comes from.
    :returns: notes on directories that were moved, and warnings about what Ansible reads.
    """
    notes, warnings = [], []
    for path, variable in paths.items():
        former = _other(path) if _inventory_of(path) else path
        if not is_read(former, sources) or (former != path and not os.path.isdir(os.path.dirname(former))):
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


def is_read(path: str, sources: t.Iterable[str]) -> bool:
    """Whether Ansible reads the path as an inventory, since one of the ``sources`` is a directory that has it."""
    for source in map(os.path.abspath, filter(os.path.isdir, sources)):
        below = os.path.relpath(os.path.abspath(path), source).split(os.sep)
        if below[0] not in (os.pardir, os.curdir) and not any(map(is_ignored_in_inventory, below)):
            return True
    return False


def _move(former: str, path: str) -> bool:
    """Whether the directory was moved. Of several runs at once, one does it.

    :raises OSError: it cannot be moved, or is a symbolic link to what others may use, too.
    """
    parent = os.path.dirname(former)
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(FileNotFoundError):  # another run has moved it
            stack.enter_context(held(os.path.join(former, _MOVE_LOCK)))
        moves = os.path.isdir(former)
        if moves:
            if os.path.islink(former) or os.path.islink(parent):
                raise OSError(errno.ELOOP, "it is a symbolic link")
            os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
            os.rename(former, path)
            remove_file(os.path.join(path, _MOVE_LOCK))
        with contextlib.suppress(OSError):  # Ansible cannot read an empty directory, either
            os.rmdir(parent)
    return moves


def _other(path: str) -> str:
    """The former name of a hidden path, or the hidden one of a former name."""
    inventory = _inventory_of(path)
    if inventory:
        return os.path.join(inventory, path[len(inventory) + len(HIDDEN) + 2 :])
    former = _FORMER.fullmatch(path)
    return f"{former['inventory']}{HIDDEN}/{former['name']}" if former else path


def _inventory_of(path: str) -> str:
    """The directory with the inventory, for a hidden path beside it; otherwise empty."""
    return path.rpartition(f"/{HIDDEN}/")[0]
