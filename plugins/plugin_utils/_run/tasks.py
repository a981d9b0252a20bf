# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the tasks besides the turns, and derive from them what a plan runs, announces and reports.

This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._backups.missed_snapshots import REPEAT_SNAPSHOT, plan_repeated_snapshots
from .._backups.schedule_changes import (
    can_schedule_with_start,
    forecast_restic,
    forecast_schedule_changes,
    plan_restic,
    plan_schedules,
)
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.plan import (
    BACKUP,
    CONVERGE,
    REMAINING_STEPS,
    RESTORE,
    RESTORE_KEYS,
    SWITCHOVER,
    HostPlan,
    NextRound,
    Operation,
    TaskCall,
)
from .._planner.plan_data import decode_host_step
from .._planner.planned_changes import PlannedChange, merge_hosts
from .._planner.planned_work import AFTER_TURNS, Work, list_turn_work
from .._planner.titles import join_phrases, step_phrase
from .._ports.firewall import plan_opening_ports
from .._ports.peer_proof import plan_listeners, plan_port_tests
from .._proxies.plan_proxies import RUN_PROXY, plan_proxies
from .._users.end_watches import plan_final_markers, plan_markers
from .._users.plan_users import MARK_MEMBERS, forecast_user_changes, plan_user_changes
from .installations import can_test_with_release, plan_bridge_tests, plan_releases
from .rounds import plan_final_failures

_CHANGING_SERVERS: tuple[Operation, ...] = (CONVERGE, RESTORE, SWITCHOVER)


@dataclasses.dataclass(frozen=True)
class Task:
    """A task besides the turns.

    :ivar plan: yields what each host does, and skips the hosts that have nothing to do.
    :ivar operations: the operations that may run the task. A restore or a switchover converges in its later rounds.
    :ivar runs_with_install_tag: whether ``--tags install`` keeps the task.
    :ivar result: the prefix of the variables in which the role registers the task's failure, if it has its own.
    :ivar forecast: returns the changes that the task makes in the next round, which check mode never reaches.
    :ivar file: the file in the role's directory ``tasks/apply``, unless it has the task's name.
    :ivar is_part_of: another file that also runs the task, so that the task's own file is then left out.
    :ivar is_combined: returns whether the module run of other work also does this task, which saves a module run.
    :ivar repeats_if_combined: whether the task's own file still runs then, for the hosts that have not done the task.
    """

    name: str
    plan: t.Callable[[PlannedCluster], t.Iterable[HostTask]]
    operations: tuple[Operation, ...]
    follows_turns: bool = False
    runs_with_install_tag: bool = False
    result: str = ""
    forecast: t.Callable[[PlannedCluster], t.Iterable[PlannedChange]] = lambda _planned: ()
    file: str = ""
    is_part_of: str = ""
    is_combined: t.Callable[[PlannedCluster], bool] = lambda _planned: False
    repeats_if_combined: bool = False


TASKS = (
    Task("open_ports", plan_opening_ports, _CHANGING_SERVERS, result="__etcd_opened_ports"),
    Task("prove_peer_urls", plan_listeners, _CHANGING_SERVERS),
    Task(
        "verify_ports",
        plan_port_tests,
        _CHANGING_SERVERS,
        is_part_of="prove_peer_urls",
        is_combined=can_test_with_release,
    ),
    Task("install", plan_releases, _CHANGING_SERVERS, runs_with_install_tag=True),
    Task("prepare_bridge", plan_bridge_tests, _CHANGING_SERVERS, runs_with_install_tag=True),
    Task("install_restic", plan_restic, (*_CHANGING_SERVERS, BACKUP, RESTORE_KEYS), forecast=forecast_restic),
    Task(RUN_PROXY, plan_proxies, _CHANGING_SERVERS, follows_turns=True, result="__proxy_"),
    Task(
        MARK_MEMBERS, plan_markers, (CONVERGE,), follows_turns=True, result="__etcd_first_marker", file="manage_users"
    ),
    Task(
        "manage_users",
        plan_user_changes,
        (CONVERGE,),
        follows_turns=True,
        result="__etcd_managed_users",
        forecast=forecast_user_changes,
    ),
    Task(
        "update_markers",
        plan_final_markers,
        (CONVERGE,),
        follows_turns=True,
        result="__etcd_second_marker",
        file="manage_users",
    ),
    Task(
        "schedule_backups",
        plan_schedules,
        (CONVERGE,),
        follows_turns=True,
        result="__etcd_scheduled",
        forecast=forecast_schedule_changes,
        is_combined=can_schedule_with_start,
        repeats_if_combined=True,
    ),
    Task(REPEAT_SNAPSHOT, plan_repeated_snapshots, (CONVERGE,), follows_turns=True, result="__etcd_repeated_snapshot"),
    Task("report_undone_work", plan_final_failures, (CONVERGE,), follows_turns=True, result="__etcd_undone"),
)
"""The tasks in the order in which the role runs them."""

STAGES = {task.name: number + (AFTER_TURNS if task.follows_turns else -len(TASKS)) for number, task in enumerate(TASKS)}
"""The stage of each task, by which the summary compares the task with a failure."""


def plan_tasks(planned: PlannedCluster, operation: Operation, *, install_only: bool = False) -> PlannedCluster:
    """Return the cluster with the tasks that its hosts need, and that the operation may run."""
    for task in TASKS:
        may_run = operation in task.operations and (task.runs_with_install_tag or not install_only)
        own = tuple(task.plan(planned)) if may_run else ()
        planned = dataclasses.replace(planned, tasks={**planned.tasks, task.name: own})
    return planned


def list_host_plans(planned: PlannedCluster, next_round: NextRound) -> list[HostPlan]:
    """Return each host's plan with its tasks."""
    calls: dict[str, dict[str, TaskCall]] = {plan.desired.host: {} for plan in planned.hosts}
    for task in TASKS:
        yields = task.follows_turns and next_round.reason == REMAINING_STEPS
        is_combined = task.is_combined(planned)
        for own in planned.tasks[task.name]:
            calls[own.host][task.name] = TaskCall(dict(own.options), own.required_hosts, yields, is_combined)
    return [dataclasses.replace(plan, tasks=calls[plan.desired.host], next_round=next_round) for plan in planned.hosts]


def is_idle(plan: HostPlan) -> bool:
    """Return whether the cluster's plan has no turn, no further round follows, and the host has no other task."""
    return not (plan.length or plan.tasks or plan.next_round.reason)


def list_changes(planned: PlannedCluster, effects_of_turns: t.Iterable[PlannedChange]) -> tuple[PlannedChange, ...]:
    """Return the changes that a plan announces besides its steps, in the order in which the run makes them."""
    earlier: list[PlannedChange] = []
    later: list[PlannedChange] = []
    for task in TASKS:
        changes = later if task.follows_turns else earlier
        changes += task.forecast(planned)
        changes += (change for own in planned.tasks[task.name] for change in own.changes)
    if planned.has_remaining_steps and not planned.plan.later:  # an upgrade has its own forecast
        description = "after these turns, the run will apply whatever still differs from the inventory"
        later.append(PlannedChange("further-changes", "further changes", (), description, certain=False))
    return merge_hosts([*earlier, *effects_of_turns, *later])


def list_work(planned: PlannedCluster) -> tuple[Work, ...]:
    """Return the work of a cluster's hosts in the order of its stages."""
    of_tasks = (
        Work(phrase, own.host, STAGES[name], task=name, required_hosts=own.required_hosts)
        for name, tasks in planned.tasks.items()
        for own in tasks
        for phrase in own.phrases
    )
    of_turns = (work for plan in planned.hosts for work in list_turn_work(plan))
    return tuple(sorted([*of_tasks, *of_turns], key=lambda work: work.stage))


def list_task_files(parts: t.Collection[t.Mapping[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]:
    """Yield the role's task files that carry out these host plans, in order, such as ``{"tasks": "install"}``.

    Ansible runs the includes of a loop in the order of the hosts, not of the loop. So all hosts include the same files,
    and skip the tasks that they do not need.

    :param parts: the hosts' plans, as ``encode_host_plan`` returns them.
    """
    needed = [task for task in TASKS if any(_needs_file(task, part["tasks"].get(task.name)) for part in parts)]
    yield from _list_files([task for task in needed if not task.follows_turns])
    turns = max((part["length"] for part in parts), default=0)
    for number in range(turns):
        title = _make_turn_title(parts, number) + (f" ({number + 1} of {turns})" if turns > 1 else "")
        yield {"tasks": _choose_turn_task_file(parts, number), "turn": number, "title": title}
    yield from _list_files([task for task in needed if task.follows_turns])


def _needs_file(task: Task, call: t.Mapping[str, t.Any] | None) -> bool:
    """Return whether a host needs a task's own file, given the host's encoded ``TaskCall`` if it has the task."""
    return call is not None and (task.repeats_if_combined or not call["is_combined"])


def _list_files(tasks: t.Sequence[Task]) -> list[dict[str, t.Any]]:
    names = {task.name for task in tasks}
    files = dict.fromkeys(task.file or task.name for task in tasks if task.is_part_of not in names)
    return [{"tasks": file} for file in files]


def _make_turn_title(parts: t.Collection[t.Mapping[str, t.Any]], number: int) -> str:
    """Return the task name for the turn with index ``number`` in the encoded host plans, such as ``Restart etcd2``."""
    host_steps = (decode_host_step(step) for part in parts for step in part["steps"][number : number + 1])
    title = join_phrases((step_phrase(own.step), own.step.host) for own in host_steps if own is not None)
    return title[:1].upper() + title[1:]


def _choose_turn_task_file(parts: t.Collection[t.Mapping[str, t.Any]], number: int) -> str:
    """Return the name of the task file for the turn with index ``number`` in the encoded host plans ``parts``."""
    acting = [part for part in parts if number < len(part["steps"]) and part["steps"][number]]
    if any(part["steps"][number]["bootstrap_method"] for part in acting):
        return "bootstrap"
    waits = any(part["steps"][number]["simultaneous"] or part["kind"] in (RESTORE, RESTORE_KEYS) for part in acting)
    return "turn_together" if waits else "turn"
