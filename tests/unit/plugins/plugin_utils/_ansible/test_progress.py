# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import queue
import re
import threading
import types
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import progress
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.action import Action, Result
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.transfer import CopyingAction
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions

TIMEOUT_SECONDS = 60.0


@pytest.fixture
def lines(monkeypatch: pytest.MonkeyPatch) -> queue.Queue[str]:
    """Collect the lines of progress, which are due after a hundredth of a second."""
    shown: queue.Queue[str] = queue.Queue()
    monkeypatch.setattr(progress, "_MAX_SILENCE_SECONDS", 0.01)
    monkeypatch.setattr(progress, "show", shown.put)
    return shown


def wait_for_line(lines: queue.Queue[str], activity: str) -> None:
    """Wait for a line of etcd2 with an activity. Only lines about no specific activity may come before it."""
    while not re.fullmatch(rf"etcd2: {activity} \(\d+ s\)", line := lines.get(timeout=TIMEOUT_SECONDS)):
        assert mentions(line, "etcd2: ", "task")


def run_action(act: t.Callable[[Action], Result], execute_module: t.Callable[[], Result] = dict) -> Result:
    """Run an action plugin for etcd2, with ``act`` as its work and ``execute_module`` in place of the host."""

    class Plugin(Action):
        def __init__(self) -> None:
            self._task: t.Any = types.SimpleNamespace(args={})

        def act(self, options: Result, variables: Result) -> Result:
            return act(self)

        def _execute(self, module: str, options: Result, variables: Result) -> Result:
            return execute_module()

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("ansible.plugins.action.ActionBase.run", lambda *_arguments: {})
        return Plugin().run(task_vars={"inventory_hostname": "etcd2"})


@pytest.mark.parametrize(
    ("module", "options", "activity"),
    [
        ("snapshot", {"password": "secret"}, ".*verifying.*snapshot"),
        ("restore", {"state": "prepared"}, ".*staging.*"),
        ("member", {"state": "absent"}, ".*membership"),
        ("kv", {"state": "absent"}, ".* kv"),
    ],
)
def test_a_slow_module_is_reported_repeatedly(
    lines: queue.Queue[str], module: str, options: Result, activity: str
) -> None:
    def execute_module() -> Result:
        wait_for_line(lines, activity)
        wait_for_line(lines, activity)
        return {"changed": True}

    assert run_action(lambda plugin: plugin.call(module, options, {}), execute_module) == {"changed": True}


def test_slow_work_on_the_controller_is_reported(lines: queue.Queue[str]) -> None:
    def act(_plugin: Action) -> Result:
        wait_for_line(lines, ".*task.*")
        return {"changed": False}

    assert run_action(act) == {"changed": False}


def test_a_fast_task_prints_nothing_and_leaves_no_thread(
    lines: queue.Queue[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(progress, "_MAX_SILENCE_SECONDS", 3600.0)
    threads = set(threading.enumerate())
    run_action(lambda plugin: plugin.call("snapshot", {}, {}))
    assert lines.empty()
    assert set(threading.enumerate()) <= threads


def test_reporting_continues_if_a_file_cannot_be_measured(lines: queue.Queue[str]) -> None:
    def describe() -> str:
        raise FileNotFoundError

    reporter = progress.ProgressReporter()
    with reporter.activity(describe), reporter.watching("etcd2"):
        wait_for_line(lines, ".*task.*")
        with reporter.activity(lambda: "copying"):
            wait_for_line(lines, "copying")


def test_the_lines_become_rarer_until_they_come_every_five_minutes() -> None:
    times = [0.0]
    for _line in range(7):
        times.append(times[-1] + progress._choose_silence_seconds(times[-1]))
    assert [seconds / 60 for seconds in times[1:]] == [0.5, 1, 2, 4, 8, 13, 18]


def test_the_report_of_a_module_replaces_its_activity_until_the_module_has_finished(lines: queue.Queue[str]) -> None:
    def wait_for_text(text: str) -> None:
        while text not in lines.get(timeout=TIMEOUT_SECONDS):
            pass

    def answer_calls() -> t.Iterator[Result]:
        yield {"waiting": True, "job": "a", "progress": "builds etcd"}
        wait_for_text("builds etcd")
        assert all("etcd2: builds etcd (" in lines.get(timeout=TIMEOUT_SECONDS) for _line in range(3))
        yield {"changed": True}
        wait_for_text("snapshot")
        yield {"changed": True}

    def act(plugin: Action) -> Result:
        plugin.call("release", {}, {})
        plugin.call("release", {"job": "a"}, {})
        return plugin.call("snapshot", {}, {})

    answers = answer_calls()
    assert run_action(act, lambda: next(answers)) == {"changed": True}


def test_polling_a_module_prints_no_line_of_its_own(lines: queue.Queue[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress, "_MAX_SILENCE_SECONDS", 3600.0)
    answers: t.Iterator[Result] = iter(
        [*[{"waiting": True, "job": "a", "progress": "builds etcd"}] * 3, {"changed": True}]
    )

    def act(plugin: t.Any) -> Result:
        plugin.module = "release"
        return CopyingAction._call_in_background(plugin, {}, {"inventory_hostname": "etcd2"})

    assert run_action(act, lambda: next(answers)) == {"changed": True}
    assert lines.empty()
