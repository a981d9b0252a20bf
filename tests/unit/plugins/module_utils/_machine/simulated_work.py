# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates the clock and the work of a process, so that tests of stalls do not depend on the machine's load."""

from __future__ import annotations

import types
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock


def simulate_work(monkeypatch: pytest.MonkeyPatch, module: types.ModuleType, seconds: int, finished: Path) -> None:
    """Let a second pass whenever ``module`` measures a process, and create ``finished`` after ``seconds`` of work."""
    clock = FakeMonotonicClock()

    def measure_work(_pid: int) -> float:
        if clock.now < seconds:
            clock.now += 1
        else:
            finished.touch()
        return clock.now

    monkeypatch.setattr(module, "measure_work", measure_work)
    monkeypatch.setattr(module, "time", clock)
    monkeypatch.setattr(module, "_POLL_SECONDS", 0.001)
