# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out from a host's registered results why the host has failed.

Ansible only passes on the failed result to a ``rescue`` section, which would change the recap. The roles therefore
register the result of every task that can fail.
"""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import OUTAGE_REMEDY
from ..._ansible.hosts import OBSERVED
from ..._dns.changes import DNS_PLAN
from ..._planner.planned_work import HEALTHY, NOT_HEALTHY, UNKNOWN
from ..._run.tasks import STAGES, TASKS
from ..._turn.reports import RELEASE_RESULT, TURN_RESULT
from .judge import Failure

Result = t.Mapping[str, t.Any]

LAST_TASK = "__etcd_task"  # the result of any task that has no variable of its own
_UNKNOWN_CAUSE = "The first error above has the cause."
_INVALID_VARIABLE = "variable-invalid"
_PREFIXES = ("__etcd_", "__proxy_", "__dnsmasq_", "__site_")
_TURN_RESULTS = (TURN_RESULT, "__etcd_waited", "__etcd_awaited_quorum")
_TOKEN_REMOVAL = "__etcd_removed_token"  # also runs after a failed start
_FINAL_FAILURE = "__etcd_undone"


def read_failure(host: str, host_variables: Result) -> Failure:
    """Describe the failure of a host that is known to have failed."""
    name, result = find_failed_result(host_variables)
    if not result:
        return Failure(host, (_UNKNOWN_CAUSE,))
    stage = _find_stage(name, result, host_variables)
    finished = _list_finished_tasks(stage, host_variables)
    if result.get("unreachable"):
        cause = _describe_lost_connection(_read_message(result))
        remedy = f"Make {host} reachable for Ansible."
        return Failure(host, (cause,), (remedy,), stage, is_unreachable=True, server=UNKNOWN, finished_tasks=finished)
    if name == _FINAL_FAILURE:  # the module fail returns no remedy
        task = (host_variables.get("__etcd_plan") or {}).get("tasks", {}).get("report_undone_work", {})
        result = {**result, "remedy": task.get("options", {}).get("remedy", "")}
    causes, remedies = _split_message(result)
    return Failure(
        host,
        causes,
        remedies,
        stage=stage,
        follows=bool(result.get("left")),
        is_about_host=name == OBSERVED or _omits_own_host(host, result),
        is_refusal=bool(result.get("refusals")),
        is_on_controller=name == "__etcd_plan" and not result.get("refusals"),
        server=_find_server_state(name, result),
        finished_tasks=finished,
    )


def find_failed_result(host_variables: Result) -> tuple[str, Result]:
    """Return the name and the value of the registered result that has failed, which are empty if there is none."""
    # A plan for DNS that ends the run is registered on all hosts, including the hosts that have failed before.
    names = sorted(
        (name for name in host_variables if name.startswith(_PREFIXES)),
        key=lambda name: (name != LAST_TASK, name in (DNS_PLAN, _TOKEN_REMOVAL)),
    )
    for name in names:
        result = host_variables[name]
        if isinstance(result, dict) and (result.get("failed") or result.get("unreachable")):
            return name, result
    return "", {}


def _describe_lost_connection(message: str) -> str:
    """Return the cause in Ansible's message about an unreachable host.

    The message may end with a module's traceback, because a shutdown unmounts the directory with the module's code.
    """
    if "Traceback (most recent call last)" in message:
        return "The connection was lost during a task, for example because the host has shut down."
    return message.splitlines()[-1].removeprefix("Task failed: ")


def _omits_own_host(host: str, result: Result) -> bool:
    """Return whether the refusals are all about this host, but their reasons do not name the host."""
    refusals = result.get("refusals") or ()
    return all(refusal.get("subject") == host and host not in refusal["reason"] for refusal in refusals)


def _find_stage(name: str, result: Result, host_variables: Result) -> int | None:
    """Return the stage of the plan whose task has registered a failed result under this name."""
    if name in _TURN_RESULTS:
        return int(result["turn"]) if "turn" in result else None
    for task in TASKS:
        if task.result and name.startswith(task.result):
            return STAGES[task.name]
    plan = host_variables.get("__etcd_plan") or {}
    actions = [step.get("action") for step in plan.get("steps", ())]
    if "bootstrap" in actions and "__etcd_reached_bootstrap" in host_variables:
        turn = actions.index("bootstrap")
        return turn + 1 if name == _TOKEN_REMOVAL else turn
    is_installing_restic = "install_restic" in plan.get("tasks", ()) and "__etcd_reached_restic" in host_variables
    return STAGES["install_restic" if is_installing_restic else "install"]


def _list_finished_tasks(stage: int | None, host_variables: Result) -> tuple[str, ...]:
    """Return the later tasks that a host has done in its last turn, if the host has failed after the turns."""
    plan = host_variables.get("__etcd_plan") or {}
    is_combined = plan.get("tasks", {}).get("schedule_backups", {}).get("is_combined")
    if not is_combined or stage is None or stage < plan["length"]:
        return ()
    details = (host_variables.get(TURN_RESULT) or {}).get("internal")
    return ("schedule_backups",) if isinstance(details, dict) and details.get("has_schedule") else ()


def _find_server_state(name: str, result: Result) -> str:
    """Return the state in which a failed step has left its server, or an empty string if the step changed nothing."""
    if name in (OBSERVED, LAST_TASK, RELEASE_RESULT) or result.get("left"):
        return ""
    if result.get("rolled_back"):
        return HEALTHY
    if "log" in result:
        return NOT_HEALTHY
    # An outage can interrupt a step at any point.
    is_unforeseen = not result.get("remedy") or result["remedy"] == OUTAGE_REMEDY
    return UNKNOWN if result.get("changed") or is_unforeseen else ""


def _split_message(result: Result) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the causes and the remedies in a failed result."""
    refusals = result.get("refusals")
    if refusals:
        remedies = dict.fromkeys(_describe_remedy(refusal) for refusal in refusals if refusal["remedy"])
        return tuple(map(_describe_refusal, refusals)), tuple(remedies)
    message, remedy = _read_message(result), str(result.get("remedy") or "")
    lines = [line.strip() for line in message.removesuffix(remedy).splitlines() if line.strip()]
    return tuple(lines), (remedy,) if remedy and message.endswith(remedy) else ()


def _describe_refusal(refusal: Result) -> str:
    """Return the reason and the code of a refusal. The reason for an invalid variable does not name the variable."""
    subject = f"{refusal['subject']}: " if refusal["code"] == _INVALID_VARIABLE else ""
    return f"{subject}{refusal['reason'].rstrip('.')}. [{refusal['code']}]"


def _describe_remedy(refusal: Result) -> str:
    """Return the remedy of a refusal. For an invalid variable, prefix the name, which the remedy lacks."""
    subject = f"{refusal['subject'].rpartition(': ')[2]}: " if refusal["code"] == _INVALID_VARIABLE else ""
    return f"{subject}{refusal['remedy']}"


def _read_message(result: Result) -> str:
    """Return the message of a failed task, or of the first failed item of its loop."""
    items = [item for item in result.get("results") or () if isinstance(item, dict) and item.get("failed")]
    first = next(iter(items), result)
    return str(first.get("msg") or first.get("stderr") or _UNKNOWN_CAUSE).strip()
