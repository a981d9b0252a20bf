# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies the role's authentication and user variables to a cluster, through one of its hosts."""

from __future__ import annotations

import functools

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.hosts import read_observations
from ..plugin_utils._ansible.inventory_addresses import find_hosts_by_address
from ..plugin_utils._desired.users import list_users
from ..plugin_utils._planner.clients.client_impact import warn_of_changed_users

_CONNECTION = ("endpoints", "ca_path", "client_cert", "client_key", "cluster_id")


class ActionModule(Action):
    """An action that runs the module ``auth`` with the connection options from this host's plan."""

    def act(self, arguments: Result, variables: Result) -> Result:
        """Run the module ``auth`` to apply ``users``, and to enable or disable authentication as ``enabled`` says.

        Only the users that the plan names are passed on. If ``enabled`` is ``None``, authentication stays as it is.
        """
        plan = variables[arguments["plan"]]
        member, planned = plan["member"], set(plan["tasks"]["manage_users"]["options"]["names"])
        options = {name: member[name] for name in _CONNECTION if name in member}
        options.update({name: arguments[name] for name in ("user", "password", "new_password") if arguments[name]})
        if arguments["enabled"] is not None:
            options["state"] = "enabled" if arguments["enabled"] else "disabled"
        options["users"] = [user for user in list_users(arguments["users"]) if user["name"] in planned]
        options["internal"] = {"ends_watches": True}
        result = self.call("auth", options, variables)
        if result.get("changed") and result.get("enabled") and result.get("was_enabled"):
            observed = read_observations(plan["members"], variables["hostvars"])
            names = functools.partial(find_hosts_by_address, variables)
            warnings = warn_of_changed_users(observed, names)
            if warnings:
                result["warnings"] = [*result.get("warnings", ()), *warnings]
        return result
