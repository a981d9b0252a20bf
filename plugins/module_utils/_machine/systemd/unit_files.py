# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a service's unit and drop-ins from disk, as systemd will load them at its next reload or boot."""

from __future__ import annotations

import os
import re
import typing as t

from ..._core.formats.unit_file import Directive, effective_directives, parse_unit
from ..files import list_directory, read_text

# The directories that systemd loads units from, in descending order of precedence.
_UNIT_DIRECTORIES = (
    "etc/systemd/system.control",
    "run/systemd/system.control",
    "etc/systemd/system",
    "run/systemd/system",
    "run/systemd/generator",
    "usr/local/lib/systemd/system",
    "usr/lib/systemd/system",
    "lib/systemd/system",
)
_PERSISTENT_DIRECTORIES = tuple(directory for directory in _UNIT_DIRECTORIES if not directory.startswith("run/"))


def find_persistent_unit_file(service: str, *, root: str = "/") -> str:
    """Return the path of a service's unit file outside ``/run``, or an empty string. The file may mask the unit."""
    paths = (os.path.join(root, directory, f"{service}.service") for directory in _PERSISTENT_DIRECTORIES)
    return next(filter(os.path.lexists, paths), "")


def find_drop_ins(service: str, *, after_reboot: bool = False, root: str = "/") -> list[str]:
    """Return the paths of a service's drop-ins, in the order in which systemd applies them.

    :param after_reboot: leave out the drop-ins in ``/run``, which a reboot removes.
    """
    prefixes = [service[: dash.end()] for dash in re.finditer("-", service)]
    names = [f"{name}.service.d" for name in (service, *reversed(prefixes))]
    bases = _PERSISTENT_DIRECTORIES if after_reboot else _UNIT_DIRECTORIES
    directories = [os.path.join(root, base, name) for base in bases for name in names]
    directories += [os.path.join(root, base, "service.d") for base in bases]
    path_by_name: dict[str, str] = {}
    for directory in directories:
        for name in list_directory(directory):
            if name.endswith(".conf") and not name.startswith("."):
                path_by_name.setdefault(name, os.path.join(directory, name))
    return [path for _name, path in sorted(path_by_name.items())]


def read_linked_dependencies(service: str, *, root: str = "/") -> tuple[Directive, ...]:
    """Return a ``Wants`` for each unit that was enabled with ``WantedBy`` or ``RequiredBy`` for a service."""
    directories = [
        os.path.join(root, base, f"{service}.service.{kind}")
        for base in _UNIT_DIRECTORIES
        for kind in ("wants", "requires")
    ]
    return tuple(
        Directive("Unit", "Wants", name, directory) for directory in directories for name in list_directory(directory)
    )


def read_directives(unit_path: str, unit: str, drop_ins: t.Iterable[str]) -> tuple[Directive, ...]:
    """Return the assignments in the text ``unit`` and in the drop-ins, except those that an empty assignment resets."""
    files = [(unit_path, unit), *((drop_in, read_text(drop_in)) for drop_in in drop_ins)]
    return effective_directives(directive for path, text in files for directive in parse_unit(text, path))
