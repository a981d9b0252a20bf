# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: outcome
type: notification
short_description: Write the outcome of a run to a file, for scripts
version_added: 1.1.0
description:
  - Writes a JSON file when the run ends. C(outcome) is V(unchanged), V(changed), V(pending) (a run with C(--check)
    found changes to make), V(refused) (a preflight check failed) or V(failed).
  - C(time) is when the run ended, in seconds since the epoch. C(changed), C(failed) and C(unreachable) are lists of
    hosts. C(refusals) lists the refusals of all clusters, and C(errors) has the message of each host that failed for
    another reason.
  - C(changes) lists what the plans of the run have announced, also with C(--check). Each entry has the C(cluster), a
    stable C(code), the C(subject) that changes, its C(hosts), a C(description), C(certain) (V(false) if only the real
    run can find out whether anything changes) and C(removes_protection).
  - C(findings) lists the findings about protection that C(quorum.etcd.status) has reported, or that
    C(quorum.etcd.site) has found before its changes. Each entry has the C(cluster), a stable C(code), the C(subject),
    a C(reason) and a C(remedy). C(not_checked) lists what could not be checked, with C(cluster) and C(description).
  - C(mixed) has an entry for each cluster name whose hosts belong to several etcd clusters, as found by
    C(quorum.etcd.status). The entry lists those clusters, each with its C(hosts) and its C(id), which is empty if it is
    unknown.
  - The file of an earlier run is removed when a run begins. If the file does not exist afterwards, the run was killed.
requirements:
  - enable in configuration
options:
  file:
    description: The file to write.
    type: path
    default: etcd-outcome.json
    env:
      - name: QUORUM_ETCD_OUTCOME_FILE
    ini:
      - section: quorum_etcd
        key: outcome_file
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

import json
import os
import time
import typing as t

from ansible.plugins.callback import CallbackBase

from ..module_utils._machine.files import remove_file, write_atomically
from ..plugin_utils._ansible.compat import command_line_option, read_task_outcome
from ..plugin_utils._reports.outcome import extract_protection, find_mixed_clusters, summarize_run

_FILE_MODE = 0o644
_PLANNING_ACTIONS = ("quorum.etcd.plan", "quorum.etcd.dns_changes")


class CallbackModule(CallbackBase):
    """A callback that collects planned changes and failures, and writes the outcome file at the end of the run."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "quorum.etcd.outcome"
    CALLBACK_NEEDS_ENABLED = True

    def set_options(self, *args: t.Any, **kwargs: t.Any) -> None:
        """Read the options, and remove the file of an earlier run."""
        super().set_options(*args, **kwargs)
        self._path = os.path.abspath(self.get_option("file"))
        self._failures: dict[str, t.Mapping[str, t.Any]] = {}
        self._has_lost_host = False
        self._mixed: dict[str, list[dict[str, t.Any]]] = {}
        self._changes: list[t.Mapping[str, t.Any]] = []
        self._protection: dict[str, list[t.Mapping[str, t.Any]]] = {"findings": [], "not_checked": []}
        remove_file(self._path)

    def v2_runner_on_failed(self, result: t.Any, ignore_errors: bool = False) -> None:
        """Record the result as the host's last failure, unless the task ignores errors."""
        if not ignore_errors:
            outcome = read_task_outcome(result)
            self._failures[outcome.host] = outcome.result

    def v2_runner_on_unreachable(self, result: t.Any) -> None:
        """Record that the run has lost a host, unless the plan can still take the host's absence into account."""
        self._has_lost_host |= read_task_outcome(result).action != "quorum.etcd.observe"

    def v2_runner_on_ok(self, result: t.Any) -> None:
        """Record the changes and findings of each plan, and the findings and mixed clusters of a status."""
        outcome = read_task_outcome(result)
        if outcome.action == "quorum.etcd.status":
            self._mixed = find_mixed_clusters(outcome.result)
        elif outcome.action in _PLANNING_ACTIONS:
            self._changes += outcome.result.get("changes", ())
        if outcome.action in ("quorum.etcd.status", "quorum.etcd.plan"):
            for key, entries in extract_protection(outcome.result).items():
                self._protection[key] += [entry for entry in entries if entry not in self._protection[key]]

    def v2_playbook_on_stats(self, stats: t.Any) -> None:
        """Write the run's summary, the mixed clusters and the current time to the outcome file, atomically as JSON."""
        check_mode = bool(command_line_option("check"))
        content = summarize_run(
            stats, self._failures, self._changes, check_mode=check_mode, has_lost_host=self._has_lost_host
        )
        content.update(self._protection, mixed=self._mixed, time=time.time())
        write_atomically(self._path, json.dumps(content, indent=2) + "\n", _FILE_MODE)
