# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records on the controller which clusters a run has destroyed completely."""

from __future__ import annotations

import typing as t

from ..module_utils._core.errors import QuorumError
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import is_extra_variable, raw_variables
from ..plugin_utils._ansible.excluded_hosts import with_excluded_hosts
from ..plugin_utils._ansible.hosts import play_hosts
from ..plugin_utils._ansible.task_variables import make_variables_getter
from ..plugin_utils._run.locate import record_destruction
from ..plugin_utils._turn.reports import PLANS, TURN_RESULT


class ActionModule(Action):
    """An action that runs once for all clusters, on the controller."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Update the records. Return errors as warnings, because the clusters are already gone."""
        if self._task.check_mode:
            return {"changed": False, "clusters": []}
        hostvars, planned = variables["hostvars"], list(variables[PLANS].get("records", ()))
        variables_of = make_variables_getter(self._task, self._templar, hostvars)
        is_chosen = is_extra_variable(self._loader, "etcd_tls_dir")
        try:
            hosts = play_hosts(arguments["hosts"], variables, variables_of)
            hosts = with_excluded_hosts(hosts, planned, self._task, variables, variables_of)
            failed = {host.known.cluster for host in hosts if _has_failed(raw_variables(hostvars, host.known.host))}
            names = sorted(set(planned) - failed)
            recorded = [
                name for name in names if record_destruction(name, hosts, variables, is_tls_dir_chosen=is_chosen)
            ]
        except QuorumError as error:
            warning = f"The destruction was not recorded on the controller: {error}"
            return {"changed": False, "clusters": [], "warnings": [warning]}
        return {"changed": False, "clusters": recorded}


def _has_failed(host_variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether a host's turn has failed. Such a host is still in the play if the user ignores errors."""
    result = host_variables.get(TURN_RESULT) or {}
    return bool(result.get("failed") or result.get("unreachable"))
