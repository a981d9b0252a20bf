# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``server_info``."""

from __future__ import annotations

from ..plugin_utils._ansible.action import ModuleAction, Result
from ..plugin_utils._ansible.inventory_addresses import find_hosts_by_address


class ActionModule(ModuleAction):
    """An action that passes its options to the module, and filters the result."""

    module = "server_info"

    def act(self, options: Result, variables: Result) -> Result:
        """Run the module, and add ``host`` to each incoming client in its result that is not local."""
        result = super().act(options, variables)
        clients = ((result.get("server") or {}).get("clients") or {}).get("incoming") or ()
        remote = [client for client in clients if not client["local"]]
        hosts = find_hosts_by_address(variables, {client["address"] for client in remote}) if remote else {}
        for client in remote:
            client["host"] = hosts.get(client["address"], "")
        return result
