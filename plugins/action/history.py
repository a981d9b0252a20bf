# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the host that reads each cluster's WAL archive, and prints the changes that the host found."""

from __future__ import annotations

import typing as t

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.output import playbook_command, show
from ..plugin_utils._reports.history.reader import choose_readers
from ..plugin_utils._reports.history.table import format_history, with_median_times


class ActionModule(Action):
    """An action that runs on the controller. The values of keys are printed, but never logged or returned."""

    _requires_connection = False

    def act(self, options: Result, variables: Result) -> Result:
        """Choose the hosts that read the WAL archives or, with the option ``history``, print the changes read here.

        The options ``logs``, ``times`` and ``history`` are the names of registered results.
        """
        hosts = list(map(str, variables["ansible_play_hosts"]))

        def results(name: str, field: str) -> dict[str, t.Any]:
            """Return a field of the registered result that the option ``name`` refers to, by host."""
            found = {host: raw_variables(variables["hostvars"], host).get(options[name]) or {} for host in hosts}
            return {host: result[field] for host, result in found.items() if field in result}

        readers = choose_readers(results("logs", "log"))
        if not options["history"]:
            return {"changed": False, "readers": readers}
        reader = str(variables["inventory_hostname"])
        own = [host for host in readers if readers[host] == reader]
        times = [seen for host, seen in results("times", "times").items() if host in own]
        found = variables[options["history"]]
        found = {**found, "changes": list(with_median_times(found["changes"], times))}
        restore = playbook_command("quorum.etcd.restore", variables, own if len(own) < len(hosts) else ())

        def text(*, values: bool) -> str:
            """Format the cluster's changes as a table, with or without the values of the keys."""
            source = f", from the WAL archive on {reader}"
            table = format_history(found, options["keys"], restore, values=values, source=source)
            return f"cluster {options['cluster']}: {table}"

        public = text(values=False)
        show(text(values=True) if options["values"] else public, secret=options["values"])
        return {"changed": False, "msg": public, **({} if options["values"] else {"changes": found["changes"]})}
