# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the status of each cluster in the play once, and returns it as data."""

from __future__ import annotations

import os
import time

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.inventory_dir import inventory_sources, move_out_of_inventory
from ..plugin_utils._ansible.output import show
from ..plugin_utils._ansible.task_variables import make_variables_getter
from ..plugin_utils._planner.member_options import with_advice_on_combining
from ..plugin_utils._reports.protection import describe_failure
from ..plugin_utils._reports.status.collect import CaAccess, build_cluster_statuses
from ..plugin_utils._reports.status.status import encode_status
from ..plugin_utils._reports.status.table import format_status
from ..plugin_utils._tls.directory import open_ca_directory


class ActionModule(Action):
    """An action that runs once for all clusters, on the controller."""

    _requires_connection = False
    BYPASS_HOST_LOOP = True

    def act(self, arguments: Result, variables: Result) -> Result:
        """Print a status table for each cluster, and return the tables in ``msg`` and their data in ``clusters``.

        The status ``file`` is not written here, but is moved if Ansible would parse its legacy path as an inventory.
        """
        variables_of = make_variables_getter(self._task, self._templar, variables["hostvars"])
        cas = CaAccess(
            lambda host: str(variables_of(host).get("etcd_tls_dir") or ""),
            lambda host, path: open_ca_directory(self._loader, self._templar, variables_of(host), path),
        )
        clusters = build_cluster_statuses([str(host) for host in arguments["hosts"]], variables, variables_of, cas)
        text = with_advice_on_combining("\n\n".join(format_status(cluster, time.time()) for cluster in clusters))
        show(text)
        paths = {os.path.expanduser(arguments["file"]): "etcd_status_file"} if arguments["file"] else {}
        _notes, warnings = move_out_of_inventory(paths, inventory_sources(variables), check_mode=self._task.check_mode)
        return {
            "changed": False,
            "msg": text,
            "clusters": [encode_status(cluster) for cluster in clusters],
            "failure": describe_failure(clusters) if arguments["report_failure"] else "",
            **({"warnings": warnings} if warnings else {}),
        }
