# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The CPU times of a process."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._machine.progress import CpuTimes, cpu_times


def test_cpu_times_are_summed_over_all_threads(tmp_path: Path) -> None:
    for thread, text in {"7": "1500000000 250000000 9\n", "8": "500000000 1000000000 4\n"}.items():
        (tmp_path / "proc/7/task" / thread).mkdir(parents=True)
        (tmp_path / "proc/7/task" / thread / "schedstat").write_text(text)
    (tmp_path / "proc/7/task/9").mkdir()  # it has just ended
    assert cpu_times(7, str(tmp_path)) == CpuTimes(2.0, 1.25)
    assert cpu_times(8, str(tmp_path)) == CpuTimes(0.0, 0.0)


def test_cpu_times_between_two_readings_are_never_negative() -> None:
    assert CpuTimes(2.0, 1.25).since(CpuTimes(0.5, 1.0)) == CpuTimes(1.5, 0.25)
    assert CpuTimes(2.0, 1.25).since(CpuTimes(2.5, 1.5)) == CpuTimes(0.0, 0.0)
