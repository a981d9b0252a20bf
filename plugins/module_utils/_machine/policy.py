# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the SELinux and fapolicyd state that decides whether this machine can start a server."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._core.model import ObservedPolicy
from .._core.settings.data_directories import DataDirectories
from .files import list_directory, nearest_existing_directory, read_text

_SELINUX_ENFORCE_FILE = "sys/fs/selinux/enforce"
# systemd keeps this link while the service is active.
_FAPOLICYD_ACTIVE_LINK = "run/systemd/units/invocation:fapolicyd.service"
_SELINUX_ATTRIBUTE = "security.selinux"
_MAX_NEIGHBOURS = 3
# Container engines refuse to relabel these directories, and many services use them.
_SHARED_DIRECTORIES = ("/home", "/media", "/opt", "/srv")


def observe(programs: t.Iterable[str], data_dir: str, log_dir: str, *, root: str = "/") -> ObservedPolicy | None:
    """Return the SELinux and fapolicyd state that affects a server, or ``None`` if neither is enabled.

    :param programs: the binaries whose SELinux types are read if SELinux is enforcing. For a missing binary, the type
        of the nearest existing directory is read, because a new file inherits that type.
    :param log_dir: the WAL directory of a server that runs in a container, or else an empty string.
    """
    enforce = read_text(os.path.join(root, _SELINUX_ENFORCE_FILE)).strip()
    trusts = os.path.lexists(os.path.join(root, _FAPOLICYD_ACTIVE_LINK))
    if not enforce and not trusts:
        return None
    labels = {}
    for program in programs if enforce == "1" else ():
        path = program if os.path.exists(program) else nearest_existing_directory(program)
        with contextlib.suppress(OSError, IndexError):  # a file system without labels
            labels[path] = os.getxattr(path, _SELINUX_ATTRIBUTE).decode().rstrip("\0").split(":")[2]
    return ObservedPolicy(labels, _wal_neighbours(data_dir, log_dir) if enforce else (), trusts)


def _wal_neighbours(data_dir: str, log_dir: str) -> tuple[str, ...]:
    """Return up to three entries of the parent of the WAL directory ``log_dir`` that do not belong to this server.

    Relabeling the parent for a container would affect these entries too. If the parent is a shared system directory
    such as ``/srv``, return only its path.
    """
    places = DataDirectories.of(data_dir, log_dir)
    parent = os.path.dirname(places.log)
    if parent in ("", "/") or not places.is_wal_outside:
        return ()
    if parent in _SHARED_DIRECTORIES:
        return (parent,)
    return tuple(name for name in list_directory(parent) if not places.is_own_beside_wal(name))[:_MAX_NEIGHBOURS]
