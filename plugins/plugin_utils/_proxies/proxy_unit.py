# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the unit of a proxy before the role ``proxy`` runs, so that a plan can compare it with the host's unit."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader

from .._ansible.compat import is_extra_variable, load_trusted_file, mark_unsafe
from .._ansible.task_variables import TaskVariables

_ROLES = Path(__file__).parents[3] / "roles"
_INCLUDE_FILE = "etcd/tasks/apply/run_proxy.yml"


def render_proxy_unit(loader: DataLoader, variables: TaskVariables, host_plan: t.Mapping[str, t.Any]) -> str | None:
    """Return the unit that the role ``proxy`` would write for a host, or ``None`` if its variables are invalid.

    The template, the variables and their precedence are those of the task that includes the role.

    :param host_plan: the host's plan as plain data.
    """
    defaults, internal, (include,) = (
        load_trusted_file(loader, str(_ROLES / name))
        for name in ("proxy/defaults/main.yml", "proxy/vars/main.yml", _INCLUDE_FILE)
    )
    overrides = {
        **{name: value for name, value in defaults.items() if name not in variables.raw},
        **internal,
        **{name: value for name, value in include["vars"].items() if not is_extra_variable(loader, name)},
        "__etcd_plan": mark_unsafe(host_plan),
    }
    try:
        return str(variables.with_overrides(overrides)["__etcd_proxy_unit"])
    except AnsibleError:
        return None  # the role reports the error
