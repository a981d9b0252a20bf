# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the next stage of the plays for DNS, and prints what the previous stage has changed."""

from __future__ import annotations

import dataclasses

from ..module_utils._core.model import encode
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import make_variables_getter
from ..plugin_utils._dns.changes import DNS_PLAN, decode_changes, format_dns_changes
from ..plugin_utils._dns.markers import update_markers
from ..plugin_utils._dns.plan import CLEANUP, RECORDS, REVIEW, collect_previous_addresses, plan_dns
from ..plugin_utils._dns.view import read_view
from ..plugin_utils._planner.plan import CONVERGE
from ..plugin_utils._planner.planned_changes import PlannedChange, encode_changes
from ..plugin_utils._planner.titles import name_hosts
from ..plugin_utils._reports.summary.dns import list_replacing_peer_urls


class ActionModule(Action):
    """An action that runs once for all hosts, on the controller."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Return the plan of a stage, and all changes to DNS so far."""
        previous = {} if arguments["stage"] == RECORDS else variables[DNS_PLAN]
        context = previous or arguments
        view = read_view(
            variables,
            make_variables_getter(self._task, self._templar, variables["hostvars"]),
            context["dns_hosts"],
            is_recovery=context["operation"] != CONVERGE,
            check_mode=self._task.check_mode,
            is_first_stage=arguments["stage"] == RECORDS,
        )
        if view.is_recovery and arguments["stage"] in (REVIEW, CLEANUP):
            view = dataclasses.replace(view, restored_peer_urls=list_replacing_peer_urls(variables))
        plan = plan_dns(arguments["stage"], view)
        result = {
            "changed": False,
            "operation": context["operation"],
            "dns_hosts": list(view.dns_hosts),
            "previous_addresses": collect_previous_addresses(view),
            "changes": encode_changes("", self._report_changes(previous, variables)),
        }
        if plan.blocking_hosts:
            message = f"No etcd server was changed, because DNS was not set up on {name_hosts(plan.blocking_hosts)}."
            return {**result, "failed": True, "left": True, "msg": message}
        warnings = update_markers(plan.has_records, variables, check_mode=view.check_mode)
        if warnings:
            result["warnings"] = warnings
        return {**result, **encode(plan), "domains": list(view.domains), "other_records": list(view.other_records)}

    def _report_changes(self, previous: Result, variables: Result) -> list[PlannedChange]:
        """Print the changes of the previous stage, and return the changes of all stages."""
        earlier, latest = decode_changes(previous), []
        for host in (*previous.get("servers", ()), *previous.get("clients", ())):
            changes = decode_changes(raw_variables(variables["hostvars"], host).get("__dnsmasq_shown"))
            # Check mode finds the same changes in each stage, and a failed host keeps the result of an earlier stage.
            may_repeat = self._task.check_mode or host not in variables["ansible_play_hosts"]
            latest += [change for change in changes if not (may_repeat and change in earlier)]
        if latest:
            show(format_dns_changes(latest))
        return [*earlier, *latest]
