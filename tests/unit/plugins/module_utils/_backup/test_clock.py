# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the ages that the record of a host's clock gives to backups."""

from __future__ import annotations

import json

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.clock import Clock, Reading
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import decode, encode

HOUR, DAY = 3600, 86400
START = 1000 * DAY


def record(*readings: tuple[float, float]) -> Clock:
    """Return the record of one boot, given the real days and the days by which the clock is ahead."""
    clock = Clock.begin(Reading(START, 0, "boot"))
    for day, error_days in readings:
        clock = clock.advance(Reading(START + (day + error_days) * DAY, day * DAY, "boot"), HOUR)
    return clock


@pytest.mark.parametrize("error_days", [-400, -3, 0, 5, 400])
def test_a_jump_changes_no_age(error_days: int) -> None:
    clock = record((10, 0), (10.1, error_days), (11, error_days))
    assert clock.count_age_seconds(START + 2 * DAY) == pytest.approx(9 * DAY)
    assert clock.count_age_seconds(START + (10.5 + error_days) * DAY) == pytest.approx(DAY / 2)
    assert clock.find_time_before(7 * DAY) <= START + 4 * DAY + 1


@pytest.mark.parametrize(
    ("shown_seconds", "uptime_seconds", "age_seconds"),
    [(600, 60, 600), (9 * DAY, 60, HOUR), (9 * DAY, DAY, DAY), (-9 * DAY, 60, 0)],
    ids=["short reboot", "long downtime or jump", "booted long ago", "clock lost"],
)
def test_across_a_reboot_only_the_uptime_or_one_period_counts(
    shown_seconds: int, uptime_seconds: int, age_seconds: int
) -> None:
    clock = record((10, 0))
    later = clock.advance(Reading(clock.now + shown_seconds, uptime_seconds, "next boot"), HOUR)
    assert later.count_age_seconds(clock.now) == age_seconds


def test_a_date_that_the_clock_shows_twice_is_young_unless_it_is_pinned_or_ordered() -> None:
    ahead, later = START + 6 * DAY, Reading(START + 7 * DAY, 7 * DAY, "boot")
    corrected = record((1, 5), (2, 0))
    assert corrected.advance(later, HOUR).count_age_seconds(ahead) == DAY
    assert corrected.advance(later, HOUR).count_ages_in_order([ahead, START + 3 * DAY]) == [6 * DAY, 4 * DAY]
    stored = decode(Clock, json.loads(json.dumps(encode(corrected.pin([ahead, START])))))
    assert stored.advance(later, HOUR).pin([ahead]).count_age_seconds(ahead) == 6 * DAY
    assert stored.pin([]).pins == ()


def test_a_jump_that_is_not_on_record_makes_no_earlier_piece_older() -> None:
    ages = record((10, 0)).count_ages_in_order([START + 8 * DAY, START - 300 * DAY, START + 9 * DAY])
    assert ages[0] == 2 * DAY
