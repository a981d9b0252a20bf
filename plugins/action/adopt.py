# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes an inventory that describes the running clusters of the play's hosts."""

from __future__ import annotations

import os

from ..module_utils._module_support.argspec import diff_entry
from ..plugin_utils._adoption.clusters import find_clusters, why_left_out
from ..plugin_utils._adoption.inventory import build_cluster_groups, rename_hosts_after_members, render_inventory
from ..plugin_utils._adoption.summary import format_summary
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.output import show
from ..plugin_utils._planner.refusals import Refusals
from ..plugin_utils._run.adopt.inventory_file import choose_path, is_host_list, shortest_path, write_inventory
from ..plugin_utils._run.adopt.servers import collect_servers


class ActionModule(Action):
    """An action that runs once for all hosts, on the controller."""

    _requires_connection = False
    BYPASS_HOST_LOOP = True

    def act(self, arguments: Result, variables: Result) -> Result:
        """Group the observed servers into clusters, write their inventory file, and print a summary."""
        inventory_dir, check_mode = str(variables.get("inventory_dir")), self._task.check_mode
        path = choose_path(arguments["path"], inventory_dir)
        refusals = Refusals(headline="Nothing was written")
        servers, absent = collect_servers(self._loader, variables, os.path.dirname(path))
        clusters = find_clusters(servers, absent, refusals)
        if is_host_list(inventory_dir):
            clusters = rename_hosts_after_members(clusters)
        groups = build_cluster_groups(clusters, variables["groups"], user=arguments["user"])
        text = render_inventory(groups)
        changed = write_inventory(path, text, refusals, check_mode=check_mode, diff=self._task.diff)
        left_out = {server.host: why_left_out(server) for server in servers}
        outcome = "unchanged" if not changed else "would be written" if check_mode else "written"
        message = format_summary(groups, clusters, shortest_path(path), left_out, outcome=outcome)
        show(text if check_mode and changed and not self._task.diff else message)
        before = "" if changed else text
        diff = diff_entry(path, before, text)
        return {"changed": changed, "msg": message, "path": path, "inventory": text, "diff": diff}
