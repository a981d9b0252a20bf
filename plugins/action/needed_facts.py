# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gathers a host's facts if the variables of the role need them."""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.argument_specs import list_role_variables, read_main_options
from ..plugin_utils._ansible.facts import lacks_facts, read_gathering
from ..plugin_utils._ansible.results import filter_facts

# Ansible loads this file before it forks a worker for each host, so all workers inherit the cached specification.
list_role_variables("etcd")


class ActionModule(Action):
    """An action with its own task, because ``hostvars`` only has the facts that earlier tasks have returned."""

    def run(self, tmp: str | None = None, task_vars: Result | None = None) -> Result:
        """Leave a failure to the task that validates the variables, whose result tells why a host is absent."""
        try:
            result = super().run(tmp, task_vars)
        except AnsibleConnectionFailure as error:
            return {"changed": False, "connection_error": str(error)}
        return {"changed": False, "failure": result} if result.get("failed") else result

    def act(self, _options: Result, variables: Result) -> Result:
        """Return the host's facts, if the variables use a fact that is missing."""
        # A fact that the host does not have is still missing after the facts were gathered.
        is_gathered = bool(read_gathering(variables).get("gathered"))
        if is_gathered or not lacks_facts(read_main_options(str(variables["role_path"])), variables):
            return {"changed": False, "gathered": is_gathered}
        answer = filter_facts(self._execute_module("ansible.legacy.setup", {}, task_vars=variables))
        if answer.get("failed"):
            return answer
        return {"changed": False, "gathered": True, "ansible_facts": answer.get("ansible_facts", {})}

    def _options(self) -> Result:
        """Return no options, without reading the documentation for each host."""
        return {}
