# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine import progress
from ansible_collections.quorum.etcd.plugins.module_utils._machine.progress import Progress
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._machine.simulated_work import simulate_work


@pytest.mark.parametrize(
    ("done", "ends"),
    [
        (lambda now: now, 0),
        (lambda now: now / 50, 10),
        (lambda now: min(30, now), 40),
        (lambda now: now % 50, 59),  # the same work again and again
        (lambda _now: None, 10),
    ],
)
def test_work_only_times_out_without_progress(done: t.Callable[[float], float | None], ends: int) -> None:
    watched = Progress(0.0, limit=10.0, idle=0.1)
    stalled = [now for now in range(200) if watched.check_stalled(now, done(now))]
    assert stalled[:1] == ([ends] if ends else [])


def test_a_slow_program_runs_to_its_end_while_it_makes_progress(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    simulate_work(monkeypatch, progress, seconds=50, finished=tmp_path / "finished")
    program = f"until [ -e {tmp_path}/finished ]; do sleep 0.01; done; echo done"
    assert progress.run_until_stalled(["sh", "-c", program], patience=5).stdout == "done\n"


def test_an_idle_program_is_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress, "_POLL_SECONDS", 0.01)
    with pytest.raises(subprocess.TimeoutExpired):
        progress.run_until_stalled(["sleep", "600"], patience=0.1)


def test_reading_counts_as_work() -> None:
    before = progress.measure_work(os.getpid())
    with open("/dev/zero", "rb") as stream:
        stream.read(5_000_000)
    assert progress.measure_work(os.getpid()) - before >= 5


@pytest.mark.long
def test_a_server_that_waits_for_a_cpu_is_not_idle() -> None:
    """At a low priority, it may get a hundredth of one."""
    busy = "while :; do :; done"
    processor = str(min(os.sched_getaffinity(0)))
    with contextlib.ExitStack() as stack:
        for priority in ("0", "0", "0", "19"):
            command = ["taskset", "--cpu-list", processor, "nice", "-n", priority, "sh", "-c", busy]
            process = stack.enter_context(subprocess.Popen(command))
            stack.callback(process.kill)
        before, began = progress.measure_server_work(process.pid), time.monotonic()
        while progress.measure_server_work(process.pid) - before < 1:
            assert time.monotonic() - began < 300, "it seems to be idle"
            time.sleep(0.1)
