# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs one host's step of a turn."""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure

from ..module_utils._core.model import dataclass_from_mapping
from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.host_tool_builder import build_archive
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.results import allowed_keys
from ..plugin_utils._ansible.transfer import TransferringAction
from ..plugin_utils._tls.directory import Directory, open_ca_directory
from ..plugin_utils._turn.module_calls import Call
from ..plugin_utils._turn.reports import with_earlier_reports
from ..plugin_utils._turn.run_step import TurnIo, TurnRequest, run_step

# Ansible loads this file before it forks a worker for each host and turn, so all workers inherit the cached results.
build_archive()
allowed_keys("server")


class ActionModule(TransferringAction):
    """An action that runs the modules that a step needs, and merges their results."""

    def run(self, tmp: str | None = None, task_vars: Result | None = None) -> Result:
        """Add what the run's summary needs to the result: the turn of a failure, and the reports of earlier turns.

        A task without a step also returns these reports, because each turn replaces the registered result.
        """
        try:
            result = super().run(tmp, task_vars)
        except AnsibleConnectionFailure as error:
            result = {"unreachable": True, "msg": str(error)}
        if result.get("failed") or result.get("unreachable"):
            result["turn"] = int(self._task.args.get("number", 0))
        return with_earlier_reports(result, task_vars or {})

    def act(self, arguments: Result, variables: Result) -> Result:
        """Run this host's step in the turn ``number``, if the host has a step there."""
        if not any(variables[arguments["plan"]]["steps"][arguments["number"] : arguments["number"] + 1]):
            return {"changed": False, "has_step": False}

        def run_module(call: Call) -> Result:
            """Run a module on the host, with the call's file transfers."""
            return self._execute_with_files(call.module, call.options, variables, upload=call.upload, fetch=call.fetch)

        def open_directory(path: str) -> Directory:
            """Open the CA directory at ``path`` with the host's variables."""
            return open_ca_directory(self._loader, self._templar, variables, path)

        request = dataclass_from_mapping(TurnRequest, arguments, check_mode=self._task.check_mode)
        return run_step(request, variables, TurnIo(run_module, open_directory, show))
