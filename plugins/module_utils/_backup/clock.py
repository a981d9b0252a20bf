# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell the real age of a backup, although the host's clock may have jumped. This module does no I/O.

Backups are dated by the wall clock. The time since the boot never jumps, so two readings of both clocks show how far
the wall clock has jumped between them.
"""

from __future__ import annotations

import dataclasses
import math
import typing as t

from .._core.lineage import CLOCK_SKEW_SECONDS

_MAX_SPANS = 32


class Reading(t.NamedTuple):
    """The wall clock in seconds since the epoch, with the time since the boot."""

    now: float
    uptime_seconds: float = 0.0
    boot_id: str = ""


@dataclasses.dataclass(frozen=True)
class Span:
    """The times that the wall clock has shown between two jumps, and the sum of all jumps before them."""

    first: float
    last: float
    lead_seconds: float = 0.0


@dataclasses.dataclass(frozen=True)
class Clock:
    """The record of a host's wall clock up to its last reading. The field names are part of the stored format.

    :ivar pins: the timestamps of snapshots that were taken before the clock was set back.
    """

    spans: t.Tuple[Span, ...]  # noqa: UP006 - evaluated by ``decode``, also with Python 3.8
    uptime_seconds: float = 0.0
    boot_id: str = ""
    pins: t.Tuple[Span, ...] = ()  # noqa: UP006

    @classmethod
    def begin(cls, reading: Reading) -> Clock:
        """Return a record without jumps, for which every backup is as old as its date says."""
        return cls((Span(reading.now, reading.now),), reading.uptime_seconds, reading.boot_id)

    @property
    def now(self) -> float:
        """The wall clock at the last reading."""
        return self.spans[-1].last

    def advance(self, reading: Reading, max_unmeasured_seconds: float) -> Clock:
        """Return the record with a further reading.

        :param max_unmeasured_seconds: how far the wall clock is trusted across a reboot. A longer downtime cannot be
            told from a jump, so backups do not age during it.
        """
        *earlier, span = self.spans
        shown_seconds, elapsed_seconds = reading.now - span.last, reading.uptime_seconds - self.uptime_seconds
        if not self.boot_id or reading.boot_id != self.boot_id or elapsed_seconds < 0:
            elapsed_seconds = min(max(shown_seconds, 0), max(reading.uptime_seconds, max_unmeasured_seconds))
        jump_seconds = shown_seconds - elapsed_seconds
        latest = [dataclasses.replace(span, last=reading.now)]
        if abs(jump_seconds) > CLOCK_SKEW_SECONDS:
            # The jump may have happened at any time between the readings, so both spans cover that time.
            latest = [
                dataclasses.replace(span, last=span.last + elapsed_seconds),
                Span(reading.now - elapsed_seconds, reading.now, span.lead_seconds + jump_seconds),
            ]
        return Clock((*earlier, *latest)[-_MAX_SPANS:], reading.uptime_seconds, reading.boot_id, self.pins)

    def pin(self, timestamps: t.Iterable[float]) -> Clock:
        """Return the record with the present interpretation of those timestamps that the clock will show again."""
        pinned = {pin.first: pin for pin in self.pins}
        pins = (
            pinned.get(timestamp) or Span(timestamp, timestamp, self._list_leads(timestamp)[0])
            for timestamp in timestamps
            if timestamp in pinned or timestamp > self.now + CLOCK_SKEW_SECONDS
        )
        return dataclasses.replace(self, pins=tuple(pins))

    def count_age_seconds(self, timestamp: float) -> float:
        """Return the time that has certainly passed since the wall clock showed ``timestamp``."""
        return self._list_ages(timestamp)[0]

    def count_ages_in_order(self, oldest_first: t.Sequence[float]) -> list[float]:
        """Return ``count_age_seconds`` for timestamps whose real order is known, which resolves most doubts."""
        if len(self.spans) == 1:  # an archive has many thousands of pieces, and most clocks never jump
            now = self.now
            return [now - timestamp for timestamp in oldest_first]
        ages = [-math.inf]
        for timestamp in reversed(oldest_first):
            possible = self._list_ages(timestamp)
            ages.append(next((age for age in possible if age >= ages[-1] - CLOCK_SKEW_SECONDS), possible[0]))
        return ages[:0:-1]

    def find_time_before(self, seconds: float) -> float:
        """Return a timestamp before which the wall clock has not been during the last ``seconds``."""
        start = self.now - self.spans[-1].lead_seconds - seconds
        return start + min(span.lead_seconds for span in self.spans if span.last - span.lead_seconds >= start)

    def _list_ages(self, timestamp: float) -> list[float]:
        """Return the possible ages of a timestamp, the lowest first."""
        if len(self.spans) == 1:
            return [self.now - timestamp]
        return [self.now - self.spans[-1].lead_seconds - timestamp + lead for lead in self._list_leads(timestamp)]

    def _list_leads(self, timestamp: float) -> list[float]:
        """Return the sorted leads of the spans that contain a timestamp, or else of the nearest span on each side."""
        spans = [pin for pin in self.pins if pin.first == timestamp] or [
            span
            for span in self.spans
            if span.first - CLOCK_SKEW_SECONDS <= timestamp <= span.last + CLOCK_SKEW_SECONDS
        ]
        if not spans:
            before = sorted((span for span in self.spans if span.last < timestamp), key=lambda span: span.last)
            after = sorted((span for span in self.spans if span.first > timestamp), key=lambda span: span.first)
            spans = [*before[-1:], *after[:1]]
        return sorted(span.lead_seconds for span in spans)
