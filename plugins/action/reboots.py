# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the reboots of all machines in the play, and returns each host's step."""

from __future__ import annotations

from ..module_utils._core.model import dataclass_from_mapping, encode
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.hosts import play_hosts
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import make_variables_getter, require_linear_strategy
from ..plugin_utils._run.reboot_hosts import RebootRequest, host_step_result, plan_host_reboots, read_selection


class ActionModule(Action):
    """An action that runs on the controller."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Make and print the reboot plan for ``hosts`` or, with ``plan``, return this host's step for turn ``turn``.

        A refusal of the plan only fails a host when the host asks for its step in turn 0.
        """
        if arguments["refused"] is not None:
            result = variables[arguments["refused"]]
            message = f"{variables['inventory_hostname']} was not rebooted. {result['msg']}"
            return {"failed": True, "msg": message, "remedy": result["remedy"], "refusals": result["refusals"]}
        if arguments["plan"] is not None:
            return host_step_result(variables[arguments["plan"]], arguments["turn"], variables)
        require_linear_strategy(self._task)
        variables_of = make_variables_getter(self._task, self._templar, variables["hostvars"])
        hosts = play_hosts(arguments["hosts"], variables, variables_of)
        request = dataclass_from_mapping(RebootRequest, arguments, selected=read_selection(hosts, variables_of))
        planned = plan_host_reboots(hosts, request, variables["hostvars"], variables_of)
        show(planned.text)
        refused = {
            host: {"msg": str(refusal), "refusals": refusal.details["refusals"]}
            for host, refusal in planned.refused.items()
        }
        steps = {host: encode(step) for host, step in planned.steps.items()}
        return {"changed": False, "msg": planned.text, "turns": planned.turns, "steps": steps, "refused": refused}
