# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observes a host, then evaluates its spec, which may depend on the observation."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.arguments import VERSION, ValidatingAction
from ..plugin_utils._ansible.host_tool_builder import collect_entries
from ..plugin_utils._ansible.results import allowed_keys
from ..plugin_utils._ansible.task_variables import make_variables_getter
from ..plugin_utils._observation.observe_host import observe_host
from ..plugin_utils._observation.observer import Observer
from ..plugin_utils._observation.privileges import refuse_missing_privileges
from ..plugin_utils._observation.request import read_request

# Ansible loads this file before it forks a worker for each host and task, so all workers inherit the cached results.
collect_entries()
allowed_keys("server_info")


class ActionModule(ValidatingAction):
    """An action that observes a host with the module ``server_info``."""

    def run(self, tmp: str | None = None, task_vars: Result | None = None) -> Result:
        """Return no observation instead of a failure if a later task will report that failure."""
        result = super().run(tmp, task_vars)
        return {"changed": False} if result.get("failed") and self._task.args.get("defers_failure") else result

    def act(self, options: Result, variables: Result) -> Result:
        """Validate the variables, observe the host, and return the observation with the host's evaluated ``spec``."""
        request = read_request(options, variables)
        validation: Result = {}
        if request.validated:
            host_variables = self.variables_of(variables)
        else:
            validation, host_variables = self.validate(
                variables, request.needed_variables, warns=not request.follows_preliminary
            )
            if validation.get("failed"):
                return validation
        observer = Observer(self._connection, self.call)
        variables_of = make_variables_getter(self._task, self._templar, variables.get("hostvars"))
        observed = observe_host(request, observer, host_variables, variables.get(VERSION), variables_of)
        if not (observed.get("failed") or request.for_status):
            tags = variables.get("ansible_run_tags", ())
            refuse_missing_privileges(variables["inventory_hostname"], observed, request.operation, tags)
        result = observed if observed.get("failed") else {**validation, **observed}
        # A failure keeps the validation's warnings, because a misspelled variable may be the cause.
        warnings = [*validation.get("warnings", ()), *observed.get("warnings", ())]
        return {**result, "warnings": warnings} if warnings else result

    def _options(self) -> Result:
        """Return a copy of the task's arguments, without validation."""
        return dict(self._task.args)
