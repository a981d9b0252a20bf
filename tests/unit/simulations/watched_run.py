# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the role with all its rounds on simulated hosts, interrupt the run, and compare its summary with the hosts."""

from __future__ import annotations

import collections
import contextlib
import json
import typing as t
from unittest import mock

from ansible_collections.quorum.etcd.plugins.action import summary as summary_action
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import (
    HEALTHY,
    NOT_HEALTHY,
    STOPPED,
    Work,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import Summary, format_summaries
from ansible_collections.quorum.etcd.plugins.plugin_utils._users.plan_users import MARK_MEMBERS
from ansible_collections.quorum.etcd.tests.unit.decisions.project import Project
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.simulations.peer_trust import find_lockouts

KILL, KILL_AFTER, DISCONNECT, FAIL = "kill", "kill after", "disconnect", "fail"

_NEXT_ROUND_FILE = "converge.yml"
_MODULES_OF_TASKS = {"manage_users": "auth", "schedule_backups": "backup_schedule", MARK_MEMBERS: "access_marker"}
# Only its phrase tells the work of these steps from the work of a step that changes the server.
_MODULES_OF_PHRASES = {"certificates": "certificate_files", "retention": "snapshot_retention", "a snapshot": "snapshot"}


class Interruption(t.NamedTuple):
    """What happens to a run at one of its module calls.

    :ivar kind: whether the run is killed before or after the call, the call's host becomes unreachable, or the
        module fails without an effect.
    :ivar call: the number of the call within the round, counted from 0. A round begins with one observation per host.
    """

    kind: str
    round: int
    call: int = 0


class _Killed(BaseException):
    """The run was killed. Like ``KeyboardInterrupt``, this passes the error handling of the action plugins."""


class WatchedRun:
    """One run of ``site``, during which a client writes, and the members' trust is checked after each module call.

    :ivar calls: the round and the number of each module call.
    :ivar completed: in how many tasks each module has done its work, by host and module.
    :ivar summary: the run's summary, which a killed run lacks.
    """

    def __init__(self, project: Project, interruption: Interruption | None = None) -> None:
        self.is_interrupted = False
        self.calls: list[tuple[int, int]] = []
        self.lockouts: list[str] = []
        self.failures: list[str] = []
        self.refusal_codes: set[str] = set()
        self.completed: t.Counter[tuple[str, str]] = collections.Counter()
        self.summary: Summary | None = None
        self._project = project
        self._hosts = project.hosts
        self._interruption = interruption
        self._round = self._call = 0
        self._task_name = ""
        self._work_of_task: set[tuple[str, str]] = set()

    def play(self, extra: Values) -> None:
        """Run the playbook with these extra variables."""
        spy = mock.patch.object(summary_action, "format_summaries", wraps=format_summaries)
        with spy as formatter, contextlib.suppress(_Killed):
            self._project.run_site(self, extra)
        if formatter.called:
            (self.summary,) = formatter.call_args[0][0]

    def list_untruths(self) -> t.Iterator[str]:
        """Yield the statements in the summary that the hosts contradict."""
        if self.summary is not None:
            yield from self._judge_work(self.summary)
            yield from self._judge_state(self.summary)

    def _judge_work(self, summary: Summary) -> t.Iterator[str]:
        done, unknown = map(_count_work, (summary.progress.done, summary.progress.unknown))
        for host, module in sorted({*done, *self.completed}):
            claimed, real = done[host, module], self.completed[host, module]
            # One piece of work covers the markers before and after a change of the users.
            is_excused = module == "access_marker" and claimed <= real
            if not (claimed <= real <= claimed + unknown[host, module] or is_excused):
                yield f"{module} has done its work on {host} {real} times, but the summary says {claimed} times"
        if self.failures and not summary.failures:
            yield "the summary omits a failure"

    def _judge_state(self, summary: Summary) -> t.Iterator[str]:
        assert summary.state is not None
        world = self._hosts.world
        healthy_hosts = {host.name for host in world.hosts if world.healthy(host)}
        if summary.state.serves not in (None, bool(healthy_hosts)):
            yield "the summary is wrong about the quorum"
        if summary.state.serves is None and not self.failures:
            yield "the quorum is unknown, although no host has failed"
        for name, state in summary.state.members.items():
            if state in (HEALTHY, NOT_HEALTHY, STOPPED) and (state == HEALTHY) != (name in healthy_hosts):
                yield f"the summary wrongly calls {name} {state}"

    # --- the listener of the role player ---

    def include(self, file: str, hosts: t.Sequence[str]) -> None:
        if file == _NEXT_ROUND_FILE:
            self._round, self._call = self._round + 1, 0

    def begin_task(self, name: str) -> None:
        self._task_name, self._work_of_task = name, set()

    def end_task(self, action: str, results: t.Mapping[str, Values]) -> None:
        failed = {host: result for host, result in results.items() if result.get("failed") or result.get("unreachable")}
        for host, result in failed.items():
            assert "This is a bug" not in str(result.get("msg")), result
            self.failures.append(f"{host}: {result.get('msg')}")
            self.refusal_codes.update(refusal["code"] for refusal in result.get("refusals", ()))
        self.completed.update((host, module) for host, module in self._work_of_task if host not in failed)

    def run_module(self, host: str, module: str, options: Values) -> Values:
        world, name = self._hosts.world, module.rpartition(".")[2]
        self.calls.append((self._round, self._call))
        interruption, self._call = self._interruption, self._call + 1
        kind = interruption.kind if interruption and (interruption.round, interruption.call) == self.calls[-1] else ""
        self.is_interrupted |= bool(kind)
        if kind == KILL:
            raise _Killed
        if kind == FAIL:
            return {"failed": True, "msg": "The request timed out.", "remedy": ""}
        if kind == DISCONNECT:
            world.host(host).reachable = False
        result = self._hosts.run_module(host, module, json.loads(json.dumps(options)), check_mode=False)
        if kind == KILL_AFTER:
            raise _Killed
        if _does_work(name, options):
            self._work_of_task.add((host, "server" if name == "member" else name))
        if result.get("internal", {}).get("has_schedule"):
            self._work_of_task.add((host, "backup_schedule"))
        self.lockouts += [f"{lockout} in the task {self._task_name!r}" for lockout in find_lockouts(self._hosts)]
        world.write()
        for cluster in list(world.versions):
            world.monitor(cluster)
        return result

    def upload(self, host: str, path: str) -> None:
        raise NotImplementedError

    def download(self, host: str, remote_path: str, path: str) -> None:
        raise NotImplementedError


def _does_work(module: str, options: Values) -> bool:
    """Return whether a module call changes something that the summary must list."""
    if module == "server":
        return options.get("phase") not in ("check", "wait")
    if module == "certificate_files":
        return bool(options.get("files"))
    return module in ("member", *_MODULES_OF_TASKS.values(), *_MODULES_OF_PHRASES.values())


def _count_work(work: t.Iterable[Work]) -> t.Counter[tuple[str, str]]:
    """Count the work of a summary by its host, and by the module that does the work."""
    return collections.Counter((each.host, module) for each in work for module in _list_modules(each))


def _list_modules(work: Work) -> list[str]:
    if work.task:
        return [_MODULES_OF_TASKS[work.task]] if work.task in _MODULES_OF_TASKS else []
    return [module for words, module in _MODULES_OF_PHRASES.items() if words in work.phrase] or ["server"]
