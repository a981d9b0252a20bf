# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Poll, decide when to give up a wait, and run slow calls in threads or with a timeout."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import socket
import threading
import time
import typing as t

# Python would import this class on first use, which registers hooks for fork(). If another thread is forking at that
# moment, only the hook that releases the lock of all thread pools runs.
from concurrent.futures import ThreadPoolExecutor

from .._core.model import Clock

Item = t.TypeVar("Item")
Result = t.TypeVar("Result")

_MAX_THREADS = 32
_SAMPLES_PER_LIMIT = 10


@dataclasses.dataclass(frozen=True)
class Waiting:
    """A wait for ``awaited`` that began at ``since``. All times are seconds of a monotonic clock.

    The wait is over after ``limit_seconds`` without progress. A wait that is given no samples of work therefore has a
    fixed deadline. Work of up to ``idle_rate`` units per second is not progress. ``progressed`` is the time of the last
    progress, ``work`` the most work that was seen, and ``sampled`` the time of the last sample that was evaluated.
    """

    awaited: str
    since: float
    limit_seconds: float
    idle_rate: float = 0.0
    progressed: float | None = None
    work: float | None = None
    sampled: float = 0.0

    def with_work(self, now: float, work: float | None) -> Waiting:
        """Return the state after a sample of the total work so far, taken at the time ``now``.

        ``work`` is ``None`` if it cannot be measured. Only work beyond the highest earlier sample is progress, so that
        an attempt that starts over does not count twice.
        """
        if work is None:
            return self
        if self.work is None:
            return dataclasses.replace(self, work=work, sampled=now)
        elapsed = now - self.sampled
        if elapsed < self.limit_seconds / _SAMPLES_PER_LIMIT:
            return self
        progressed = now if work - self.work > self.idle_rate * elapsed else self.progressed
        return dataclasses.replace(self, progressed=progressed, work=max(work, self.work), sampled=now)

    def seconds_left(self, now: float) -> float:
        """Return how long the wait lasts without further progress. The result is negative once the wait is overdue."""
        return (self.since if self.progressed is None else self.progressed) + self.limit_seconds - now

    def is_over(self, now: float) -> bool:
        """Return whether ``limit_seconds`` have passed since the last progress, or else since the wait began."""
        return self.seconds_left(now) <= 0


def start_in_thread(call: t.Callable[[], Result]) -> concurrent.futures.Future[Result]:
    """Start ``call`` in a daemon thread, and return a future for its result.

    A ``ThreadPoolExecutor`` is not used, because Python waits for its threads on exit.
    """
    future: concurrent.futures.Future[Result] = concurrent.futures.Future()

    def run() -> None:
        """Run ``call``, and store its result or its exception in the future."""
        try:
            future.set_result(call())
        except Exception as error:  # noqa: BLE001 - the future raises it for the caller
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def call_with_timeout(seconds: float, call: t.Callable[[], Result]) -> Result:
    """Call a function in a thread, and return its result if it finishes within ``seconds``.

    :raises socket.timeout: the call takes longer. Its thread keeps running.
    """
    try:
        return start_in_thread(call).result(seconds)
    except concurrent.futures.TimeoutError:
        raise socket.timeout("timed out") from None


def attempts(seconds: float, pause: float, *, clock: Clock | None = None) -> t.Iterator[None]:
    """Run the body of a ``for`` loop every ``pause`` seconds, until ``seconds`` have passed.

    The body runs at least once, and is never interrupted. If the loop ends without ``break`` or ``return``, the wait
    has timed out. Use ``math.inf`` to wait without a timeout.
    """
    clock = clock or time
    deadline = clock.monotonic() + seconds
    yield
    while clock.monotonic() < deadline:
        clock.sleep(pause)
        yield


def poll_until(
    look: t.Callable[[], Result],
    is_over: t.Callable[[Result], object],
    seconds: float,
    pause: float,
    *,
    clock: Clock | None = None,
) -> Result:
    """Call ``look`` every ``pause`` seconds until ``is_over`` accepts its result or ``seconds`` have passed.

    Return the last result in both cases. If an attempt needs several statements, write a loop over ``attempts``.
    """
    for _attempt in attempts(seconds, pause, clock=clock):
        result = look()
        if is_over(result):
            break
    return result


def map_in_parallel(call: t.Callable[[Item], Result], items: t.Iterable[Item]) -> list[Result]:
    """Call a function for each item in a thread pool, and return the results in the order of the items.

    If calls fail, the exception for the earliest item is raised.
    """
    todo = list(items)
    if len(todo) < 2:
        return [call(item) for item in todo]
    with ThreadPoolExecutor(min(len(todo), _MAX_THREADS)) as pool:
        return list(pool.map(call, todo))
