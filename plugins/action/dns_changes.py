# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints what the role dnsmasq changes on a host, and returns these changes as data."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.output import show
from ..plugin_utils._dns.changes import format_dns_changes, list_dns_changes
from ..plugin_utils._planner.planned_changes import encode_changes


class ActionModule(Action):
    """An action that reports the changes to DNS in the same form as a cluster's plan."""

    _requires_connection = False

    def act(self, arguments: Result, variables: Result) -> Result:
        """Print the changes in the registered results, and return them in ``msg`` and ``changes``."""
        host, results = str(variables["inventory_hostname"]), [variables[name] for name in arguments["results"]]
        changes = list_dns_changes(host, results, arguments["closed_port"], check_mode=self._task.check_mode)
        text = format_dns_changes(changes)
        if not arguments["quiet"]:
            show(text)
        return {"changed": False, "msg": text, "changes": encode_changes("", changes)}
