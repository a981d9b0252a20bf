# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints what a run has done, and what to do next."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ..plugin_utils._ansible.action import Action, Result
from ..plugin_utils._ansible.compat import raw_variables
from ..plugin_utils._ansible.output import show
from ..plugin_utils._reports.summary.collect import collect_summaries, list_failures, read_play_hosts
from ..plugin_utils._reports.summary.failures import find_failed_result
from ..plugin_utils._reports.summary.text import Summary, format_summaries

_REGISTERED = "__etcd_summary"


class ActionModule(Action):
    """An action that runs once for all hosts, on the controller, in an ``always`` section."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: Result | None = None) -> Result:
        """Turn any failure into a warning, because a summary must not change the outcome of the run."""
        try:
            result = super().run(tmp, task_vars)
        except AnsibleError as error:
            result = {"failed": True, "msg": str(error)}
        return (
            {"changed": False, "warnings": [f"There is no summary: {result['msg']}"]}
            if result.get("failed")
            else result
        )

    def act(self, arguments: Result, variables: Result) -> Result:
        """Print the summary, and return it as ``msg``."""
        if arguments["operation"] == "dns":
            text = _summarize_dns(arguments["members"], variables)
        else:
            text = format_summaries(
                collect_summaries(arguments["operation"], variables, check_mode=self._task.check_mode)
            )
        if text:
            show(text)
        return {"changed": False, "msg": text}


def _summarize_dns(members: list[str], variables: Result) -> str:
    """Return the summaries that the members already have, followed by the failures in a play for DNS."""
    earlier = (raw_variables(variables["hostvars"], host).get(_REGISTERED) or {} for host in members)
    hosts = {
        host: own for host, own in read_play_hosts(variables).items() if _REGISTERED not in own or _has_failed_dns(own)
    }
    failures = tuple(list_failures(hosts, variables))
    texts = [
        *(result.get("msg") for result in earlier),
        failures and format_summaries([Summary("DNS", failures=failures)]),
    ]
    return "\n".join(dict.fromkeys(map(str, filter(None, texts))))


def _has_failed_dns(host_variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether a host has failed in a task for DNS, which the summary of its cluster does not cover."""
    return find_failed_result(host_variables)[0].startswith(("__dnsmasq_", "__site_"))
