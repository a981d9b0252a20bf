# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the playbooks that fix firing alerts, and reports the problems that need an operator."""

from __future__ import annotations

import typing as t

from ..module_utils._machine.files import reporting_os_errors
from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._reports.remedies.alerts import parse_alerts, parse_timestamp, send_notices
from ..plugin_utils._reports.remedies.decide import choose_remedies
from ..plugin_utils._reports.remedies.inventory import Inventory
from ..plugin_utils._reports.remedies.run import run_remedies


class ActionModule(Action):
    """An action that runs on the controller."""

    _requires_connection = False

    def act(self, options: Result, _variables: Result) -> Result:
        """Run the playbooks for the alerts, and fail with the notices if a cluster needs an operator."""
        inventory = Inventory(options["inventory"], self._loader)
        due = choose_remedies(parse_alerts(options["alerts"]))
        with reporting_os_errors(inventory.directory, "written"):
            notices = run_remedies(inventory, due, parse_timestamp(options["received"]), check=options["check"])
        result: dict[str, t.Any] = {"failed": bool(notices), "msg": "\n\n".join(notices.values())}
        if options["alertmanager"]:
            repaired = set() if options["check"] else {remedy.cluster for remedy in due} & inventory.clusters.keys()
            try:
                send_notices(options["alertmanager"], {**dict.fromkeys(repaired, ""), **notices})
            except OSError as error:
                result["warnings"] = [f"{options['alertmanager']} did not accept the notice: {error}"]
        return result
