# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import Waiting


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
