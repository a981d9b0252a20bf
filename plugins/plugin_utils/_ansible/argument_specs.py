# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the variables that the collection's roles document in ``meta/argument_specs.yml``."""

from __future__ import annotations

import functools
import os
import typing as t
from pathlib import Path

from ansible.module_utils.common.yaml import yaml_load

_ROLES = Path(__file__).resolve().parents[3] / "roles"

Options = t.Mapping[str, t.Mapping[str, t.Any]]


def read_main_options(role_path: str) -> Options:
    """Return the options of the entry point ``main`` of the role in a directory."""
    return _read_entry_points(os.path.realpath(role_path))["main"]


def list_role_variables(role: str) -> frozenset[str]:
    """Return the names of the options of all entry points of a role, such as ``etcd``."""
    return frozenset(name for options in _read_entry_points(str(_ROLES / role)).values() for name in options)


@functools.cache
def read_role_defaults(role: str) -> t.Mapping[str, t.Any]:
    """Return the defaults of a role before templating. All callers share the result, and must not change it."""
    return dict(yaml_load((_ROLES / role / "defaults" / "main.yml").read_text(encoding="utf-8")))


@functools.cache
def _read_entry_points(role_path: str) -> t.Mapping[str, Options]:
    """Return the options of a role by entry point. All callers share the result, and must not change it."""
    with open(os.path.join(role_path, "meta", "argument_specs.yml"), encoding="utf-8") as file:
        entry_points = yaml_load(file)["argument_specs"]
    return {name: entry_point.get("options") or {} for name, entry_point in entry_points.items()}
