# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import time

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import (
    parse_point_in_time,
    parse_time,
    parse_time_or_none,
    time_option_text,
    time_text,
)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("1970-01-01 01:00 UTC", 3600.0),
        ("1970-01-01T01:00:05Z", 3605.0),
        ("1970-01-01 01:00:05.5+01:00", 5.5),
        ("1970-01-01 01:00 +0100", 0.0),
        ("1970-01-01 01:00", 7200.0),
        ("latest", None),
        ("/srv/1970-01-01 01:00.db", None),
        ("1970-01-01", None),
    ],
)
def test_times_without_a_zone_are_local(monkeypatch: pytest.MonkeyPatch, text: str, expected: float | None) -> None:
    monkeypatch.setenv("TZ", "XYZ+1")  # POSIX: one hour behind UTC
    time.tzset()
    try:
        assert parse_time_or_none(text) == expected
        assert time_text(7200.0) == "1970-01-01 01:00:00 XYZ (1970-01-01 02:00:00 UTC)"
    finally:
        monkeypatch.undo()
        time.tzset()


def test_times_that_clocks_showed_twice_or_never_are_errors(monkeypatch: pytest.MonkeyPatch) -> None:
    """A restore would go back by an hour more or less than intended."""
    monkeypatch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
    time.tzset()
    try:
        assert parse_time_or_none("2026-10-25 01:59") == parse_time_or_none("2026-10-24 23:59Z")
        assert parse_time_or_none("2026-10-25 03:00") == parse_time_or_none("2026-10-25 02:00Z")
        with pytest.raises(ValueError, match=r"2026-10-25T00:30:00Z .*2026-10-25T01:30:00Z"):
            parse_time_or_none("2026-10-25 02:30")
        assert parse_time_or_none("2026-10-25 02:30+02:00") == parse_time_or_none("2026-10-25T00:30:00Z")
        with pytest.raises(ValueError, match=r"^2026-03-29 02:30 .*UTC"):
            parse_time_or_none("2026-03-29 02:30")
        for moment, text in (
            (parse_time("2026-10-24T23:59:59.5Z"), "2026-10-25T01:59:59.500"),
            (parse_time("2026-10-25T00:30:00Z"), "2026-10-25T00:30:00.000Z"),
            (parse_time("2026-10-25T01:30:00Z"), "2026-10-25T01:30:00.000Z"),
        ):
            assert time_option_text(moment) == text
            assert parse_time_or_none(text) == moment
    finally:
        monkeypatch.undo()
        time.tzset()


@pytest.mark.parametrize(
    ("text", "instead"),
    [
        ("24", "24h"),
        ("20261221", "2026-12-21T00:00:00"),
        ("202612211405", "2026-12-21T14:05:00"),
        ("99999999", "99999999h"),
        ("1.5", "minutes"),
    ],
)
def test_a_number_needs_a_unit(text: str, instead: str) -> None:
    """It used to be taken for seconds since 1970, so that all of a log was read."""
    with pytest.raises(ValueError, match=f"^{text} .*{instead}"):
        parse_point_in_time(text, 1_797_821_713.8)
    assert parse_point_in_time("1797821713.8", 0.0) == 1_797_821_713.8
    assert parse_point_in_time("2h", 7300.0) == 100.0


def test_an_invalid_time_is_an_error() -> None:
    assert parse_time("1970-01-01 01:00 UTC") == 3600.0
    with pytest.raises(ValueError, match="'yesterday'"):
        parse_time("yesterday")
