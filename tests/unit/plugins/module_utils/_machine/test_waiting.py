# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine import waiting as waiting_module
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import Waiting, attempts, poll_until
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock


@pytest.mark.parametrize(
    ("work", "ends"),
    [
        pytest.param(lambda _now: None, 10, id="a fixed deadline"),
        pytest.param(lambda now: now / 20, 10, id="idle"),
        pytest.param(lambda now: min(now, 30), 40, id="progress, then none"),
        pytest.param(lambda now: now % 5, 14, id="attempts that start over"),
        pytest.param(lambda now: now, None, id="progress"),
    ],
)
def test_a_wait_is_over_after_its_limit_without_progress(
    work: t.Callable[[float], float | None], ends: int | None
) -> None:
    waiting, ended = Waiting("something", since=0, limit_seconds=10, idle_rate=0.1), None
    for now in range(100):
        waiting = waiting.with_work(now, work(now))
        if waiting.is_over(now):
            ended = now
            break
    assert ended == ends


@pytest.mark.parametrize(("seconds", "expected"), [(0, [0]), (4, [0, 2, 4]), (5, [0, 2, 4, 6])])
def test_attempts_continue_until_an_attempt_ends_after_the_timeout(seconds: float, expected: list[float]) -> None:
    clock = FakeClock(1000.0)
    began = clock.now
    assert [clock.now - began for _attempt in attempts(seconds, 2, clock=clock)] == expected


@pytest.mark.parametrize(("awaited", "expected"), [(0, 0), (3, 3), (60, 10)])
def test_polling_returns_the_last_result_without_another_pause(awaited: float, expected: float) -> None:
    clock = FakeClock(1000.0)
    began = clock.now
    result = poll_until(lambda: clock.now - began, lambda elapsed: elapsed >= awaited, 10, 1, clock=clock)
    assert result == clock.now - began == expected


@pytest.mark.long
def test_the_first_thread_pool_can_start_during_a_fork() -> None:
    script = f"""
import os, sys
sys.path.insert(0, {str(Path(waiting_module.__file__).parents[6])!r})
from {waiting_module.__name__} import map_in_parallel
os.register_at_fork(before=lambda: map_in_parallel(str, [1, 2]))
if not os.fork():
    os._exit(0)
os.wait()
"""
    command = [sys.executable, "-W", "ignore", "-c", script]
    assert subprocess.run(command, capture_output=True, text=True, check=True).stderr == ""
