# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides in which order servers stop, and whether the user must confirm the stop."""

from __future__ import annotations

import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

from ..module_utils._core.model import Member, ObservedHost, decode, encode
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.hosts import read_observations
from ..plugin_utils._ansible.task_variables import make_variables_getter
from ..plugin_utils._reports.status.status import decode_status
from ..plugin_utils._reports.stop_plan import StoppingHost, plan_stop


class ActionModule(Action):
    """An action that runs once for all clusters, on the controller."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Return the fields of a ``StopPlan``."""
        hostvars = variables["hostvars"]
        variables_of = make_variables_getter(self._task, self._templar, hostvars)
        hosts = {
            host: _read_host(observed, variables_of(host), raw_variables(hostvars, host).get(arguments["health"]) or {})
            for host, observed in read_observations(variables["ansible_play_batch"], hostvars).items()
        }
        planned = plan_stop(
            [decode_status(cluster) for cluster in variables[arguments["status"]]["clusters"]],
            hosts,
            has_limit="ansible_limit" in variables,
            check_mode=self._task.check_mode,
        )
        return {"changed": False, **encode(planned)}


def _read_host(observed: ObservedHost, variables: t.Mapping[str, t.Any], health: Result) -> StoppingHost:
    members = health.get("members") or ()
    return StoppingHost(
        observed,
        members=tuple(decode(Member, member) for member in members),
        healthy_ids=frozenset(member["id"] for member in members if member["healthy"]),
        is_confirmed=boolean(variables.get("etcd_stop"), strict=False),
    )
