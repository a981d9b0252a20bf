# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints what a run has done, and what to do next."""

from __future__ import annotations

from ansible.errors import AnsibleError

from ..module_utils._core.errors import QuorumError
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.hosts import OBSERVED, KnownHost, known_hosts
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import TaskVariables, make_variables_getter
from ..plugin_utils._reports.summary.collect import collect_summaries
from ..plugin_utils._reports.summary.text import format_summaries


class ActionModule(Action):
    """An action that runs once for all hosts, on the controller, in an ``always`` section."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: Result | None = None) -> Result:
        """Turn any failure into a warning, because a summary must not change the outcome of the run."""
        try:
            result = super().run(tmp, task_vars)
        except AnsibleError as error:
            result = {"failed": True, "msg": str(error)}
        return (
            {"changed": False, "warnings": [f"There is no summary: {result['msg']}"]}
            if result.get("failed")
            else result
        )

    def act(self, arguments: Result, variables: Result) -> Result:
        """Print the summary, and return it as ``msg``."""
        operation, check_mode = arguments["operation"], self._task.check_mode
        if arguments.get("dns"):
            from ..plugin_utils._reports.summary.dns import SETUP, summarize_with_dns  # imported late: for DNS

            inventory = () if arguments["dns"] == SETUP else self._list_unobserved_hosts(variables)
            result = summarize_with_dns(arguments["dns"], operation, variables, inventory, check_mode=check_mode)
        else:
            inventory = self._list_unobserved_hosts(variables)
            result = {
                "msg": format_summaries(collect_summaries(operation, variables, inventory, check_mode=check_mode))
            }
        if result["msg"]:
            show(result["msg"])
        return {"changed": False, **result}

    def _list_unobserved_hosts(self, variables: Result) -> tuple[KnownHost, ...]:
        """Return the clusters' hosts that have no observation, such as the hosts outside ``--limit``."""
        hostvars = variables["hostvars"]
        try:
            hosts = [
                str(host)
                for host in TaskVariables(self._templar, variables).get("__etcd_hosts") or ()
                if host in hostvars
            ]
            unobserved = [host for host in hosts if not (raw_variables(hostvars, host).get(OBSERVED) or {}).get("spec")]
            return known_hosts(unobserved, variables, make_variables_getter(self._task, self._templar, hostvars))
        except (AnsibleError, QuorumError):
            return ()  # the run has failed for the same reason, which the summary must report
