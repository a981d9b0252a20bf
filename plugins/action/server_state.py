# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``server`` for the operations that have no turns: stop, reboot and unadopt."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Result
from ..plugin_utils._ansible.arguments import ValidatingAction
from ..plugin_utils._ansible.host_consents import is_given_by_own_cluster
from ..plugin_utils._ansible.hosts import OBSERVED
from ..plugin_utils._ansible.task_variables import TaskVariables, evaluate_spec_fields, make_variables_getter
from ..plugin_utils._desired.parse import variables_of_fields
from ..plugin_utils._desired.releases.etcd_releases import DEFAULT_VERSION
from ..plugin_utils._desired.server_options import SERVER_FIELDS, instance_options, server_options
from ..plugin_utils._run.reboot_hosts import drain_options

_UNADOPT_FIELDS = (*SERVER_FIELDS, "auth_user")


class ActionModule(ValidatingAction):
    """An action that derives the module's options from the host's spec, as a plan does."""

    def act(self, arguments: Result, variables: Result) -> Result:
        """Bring the host's server to ``state``, and return the result of the module."""
        if arguments["state"] == "unadopted":
            return self._unadopt(arguments, variables)
        fields = variables[OBSERVED]["spec"]
        if arguments["state"] == "stopped":
            return self.call("server", {**instance_options(fields), "state": "stopped"}, variables)
        options = {
            **server_options(fields),
            **_login_options(fields, self.variables_of(variables)),
            **drain_options(variables[arguments["reboot"]]["step"]),
            **{
                name: arguments[name] for name in ("state", "former_boot", "member_id", "peer_check") if arguments[name]
            },
        }
        return self.call("server", options, variables)

    def _unadopt(self, arguments: Result, variables: Result) -> Result:
        """Revert an adoption, for which the host is not observed, and unrelated variables may be invalid."""
        computed = variables[arguments["spec"]]
        names = variables_of_fields(computed)
        validation, own = self.validate(variables, only=[names[field] for field in _UNADOPT_FIELDS])
        if validation.get("failed"):
            return validation
        fields = evaluate_spec_fields(own, computed, lambda _fields: DEFAULT_VERSION, _UNADOPT_FIELDS)
        variables_of = make_variables_getter(self._task, self._templar, variables["hostvars"])
        options = {
            **server_options(fields),
            **_login_options(fields, own),
            "state": "unadopted",
            "allow_downtime": is_given_by_own_cluster("allow_downtime", arguments["hosts"], variables, variables_of),
        }
        result = self.call("server", options, variables)
        warnings = [*validation.get("warnings", ()), *result.get("warnings", ())]
        return {**result, "warnings": warnings} if warnings else result


def _login_options(fields: Result, variables: TaskVariables) -> Result:
    """Return the user and the password, which a spec only has in masked form."""
    if not fields.get("auth_user"):
        return {}
    return {"user": fields["auth_user"], "password": variables.get("etcd_auth_password")}
