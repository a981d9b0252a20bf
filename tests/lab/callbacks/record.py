# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record each task result of a run as a line of JSON, for tests and benchmarks.

Use it with ANSIBLE_CALLBACK_PLUGINS=tests/lab/callbacks ANSIBLE_CALLBACKS_ENABLED=record RECORD_FILE=...
"""

from __future__ import annotations

DOCUMENTATION = r"""
name: record
type: notification
short_description: Task results as lines of JSON
description:
  - Writes one line for each result of a task on a host. The line also says whether the task ran anything on the host.
requirements:
  - enable in configuration
options:
  file:
    description: The file to write.
    type: path
    required: true
    env:
      - name: RECORD_FILE
"""

import json
import time
import typing as t
from pathlib import Path

from ansible.plugins.callback import CallbackBase

# These actions run only on the controller, whichever host they are for.
CONTROLLER_ACTIONS = frozenset(
    {
        "adopt",
        "assert",
        "debug",
        "dns_changes",
        "dns_names",
        "dns_plan",
        "fail",
        "history",
        "host_plan",
        "include_role",
        "include_tasks",
        "meta",
        "needed_facts",
        "plan",
        "reboots",
        "set_fact",
        "show",
        "status",
        "stop_plan",
        "summary",
        "validate",
        "validate_argument_spec",
    }
)


class CallbackModule(CallbackBase):
    """Appends each result to the file at once, so that the results of a killed run are kept."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "record"
    CALLBACK_NEEDS_ENABLED = True

    def set_options(self, *args: t.Any, **kwargs: t.Any) -> None:
        super().set_options(*args, **kwargs)
        self._path = Path(self.get_option("file"))
        self._path.write_text("")
        self._started: dict[tuple[str, str], float] = {}

    def _record(self, outcome: str, result: t.Any) -> None:
        task = result._task
        action = str(task.action).rpartition(".")[2]
        is_delegated = task.delegate_to is not None
        gathers_facts = action in ("validate", "dns_names", "needed_facts") and "ansible_facts" in result._result
        is_idle = outcome == "skipped" or result._result.get("has_step") is False
        is_remote = not is_idle and (gathers_facts or action not in CONTROLLER_ACTIONS) and not is_delegated
        line = {
            "started": self._started.get((result._host.get_name(), task._uuid)),
            "time": time.time(),
            "task": task.get_name(),
            "action": action,
            "host": result._host.get_name(),
            "outcome": outcome,
            "remote": is_remote,
            "result": result._result,
        }
        with self._path.open("a") as file:
            file.write(json.dumps(line, default=str) + "\n")

    def v2_runner_on_start(self, host: t.Any, task: t.Any) -> None:
        self._started[host.get_name(), task._uuid] = time.time()

    def v2_runner_on_ok(self, result: t.Any) -> None:
        self._record("changed" if result._result.get("changed") else "ok", result)

    def v2_runner_on_failed(self, result: t.Any, ignore_errors: bool = False) -> None:
        self._record("failed", result)

    def v2_runner_on_unreachable(self, result: t.Any) -> None:
        self._record("unreachable", result)

    def v2_runner_on_skipped(self, result: t.Any) -> None:
        self._record("skipped", result)
