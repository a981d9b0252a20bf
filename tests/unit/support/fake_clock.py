# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the module ``time``, so that tests do not wait."""

from __future__ import annotations

import typing as t


class FakeMonotonicClock:
    """A clock that advances when the code under test sleeps, or when a test sets ``now``.

    The clock has no ``time``, so code that measures a timeout with the wall clock fails its test.
    ``on_sleep`` runs after each sleep.
    """

    def __init__(self, now: float = 0.0, *, on_sleep: t.Callable[[], object] = lambda: None) -> None:
        self.now = now
        self.on_sleep = on_sleep
        self.sleep_count = 0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        assert seconds > 0, "a loop without a pause would never reach its timeout"
        self.now += seconds
        self.sleep_count += 1
        self.on_sleep()


class FakeClock(FakeMonotonicClock):
    """The same clock for code that also reads the wall clock."""

    def time(self) -> float:
        return self.now
