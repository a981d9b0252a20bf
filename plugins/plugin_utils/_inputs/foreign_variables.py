# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate the variables with which other roles set etcd's flags.

The plan evaluates these variables itself, so that their values never become a part of a task's result.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._ansible.hosts import PlayHost, VariablesOf
from .._ansible.task_variables import TaskVariables, variables_used_by
from .._desired.parse import variables_of_fields
from .._desired.settings.foreign_settings import SETTING_BY_VARIABLE, format_foreign_value
from .._desired.spec_fields import is_discovery_service
from .cluster import Cluster


def with_foreign_settings(
    cluster: Cluster,
    hosts: t.Iterable[PlayHost],
    play_variables: t.Mapping[str, t.Any],
    variables_of: VariablesOf | None,
) -> Cluster:
    """Return the cluster with ``foreign_settings``. Hosts without such variables cost no evaluation."""
    if variables_of is None or is_discovery_service(cluster.specs):  # The service inherits the clusters' variables.
        return cluster
    is_set_in_play = any(name in play_variables for name in SETTING_BY_VARIABLE)
    settings = {
        host.known.host: _evaluate_settings(t.cast("TaskVariables", variables_of(host.known.host)))
        for host in hosts
        if host.known.host in cluster.observed and (host.has_foreign_variables or is_set_in_play)
    }
    return cluster._replace(foreign_settings=settings)


def _evaluate_settings(variables: TaskVariables) -> dict[str, str]:
    """Return the values by setting. A variable that the role's own variables use is not foreign."""
    used = set(variables_used_by(variables_of_fields({}).values(), variables.raw))
    settings = {}
    for variable, name in SETTING_BY_VARIABLE.items():
        if variable in variables.raw and variable not in used:
            with contextlib.suppress(Exception):  # Before ansible-core 2.19, a template can raise any exception.
                settings[name] = format_foreign_value(name, variables[variable])
    return {name: text for name, text in settings.items() if text}
