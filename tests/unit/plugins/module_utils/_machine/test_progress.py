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


@pytest.mark.long
def test_a_slow_program_runs_to_its_end_while_it_makes_progress(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(progress, "_POLL_SECONDS", 0.1)
    copy = f"for part in 1 2 3 4 5 6 7 8 9; do head -c 9000 /dev/zero; sleep 0.2; done >{tmp_path}/copy; echo done"
    assert progress.run_until_stalled(["sh", "-c", copy], patience=1.0).stdout == "done\n"
    with pytest.raises(subprocess.TimeoutExpired):
        progress.run_until_stalled(["sleep", "60"], patience=1.0)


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
            assert time.monotonic() - began < 30, "it seems to be idle"
            time.sleep(0.1)
