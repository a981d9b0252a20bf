# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and format durations, such as ``12h`` or ``7d``, and points in time."""

from __future__ import annotations

import contextlib
import datetime as dt
import re

HOUR_SECONDS = 3600
DAY_SECONDS = 24 * HOUR_SECONDS

_DATE_TIME = re.compile(r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|[+-]\d\d:?\d\d)?\Z")
_UNIX_TIME = re.compile(r"\d{10}(\.\d+)?\Z")  # Unix times have ten digits since 2001
# The formats of times that are written without separators, by their number of digits.
_COMPACT_FORMATS = {8: "%Y%m%d", 12: "%Y%m%d%H%M", 14: "%Y%m%d%H%M%S"}
_SECONDS_PER_UNIT = {"m": 60, "h": HOUR_SECONDS, "d": DAY_SECONDS, "w": 7 * DAY_SECONDS}


def parse_duration(text: str) -> int:
    """Convert a duration such as ``90m``, ``12h``, ``7d`` or ``2w`` to seconds.

    :raises ValueError: the duration is not a positive whole number followed by one of these four units.
    """
    match = re.match(r"([1-9][0-9]{0,5})([mhdw])\Z", text.strip())
    if match is None:
        raise ValueError(f"{text!r} is not a duration such as 12h or 7d")
    return int(match.group(1)) * _SECONDS_PER_UNIT[match.group(2)]


def format_duration(seconds: int) -> str:
    """Format whole minutes as ``parse_duration`` reads them, in the largest exact unit up to days, such as ``36h``."""
    unit = next((unit for unit in "dh" if seconds % _SECONDS_PER_UNIT[unit] == 0), "m")
    return f"{seconds // _SECONDS_PER_UNIT[unit]}{unit}"


def duration_text(seconds: float) -> str:
    """Format a number of seconds as a rounded duration, such as ``42 min`` or ``3 days``."""
    for unit, length in (("days", DAY_SECONDS), ("h", HOUR_SECONDS), ("min", 60)):
        if seconds >= 2 * length:
            return f"{seconds / length:.0f} {unit}"
    return f"{seconds:.0f} s"


def parse_time_or_none(text: str) -> float | None:
    """Convert a date and time such as ``2026-12-21 14:05`` to Unix time. Return ``None`` for any other format.

    ``T`` as the separator, seconds, a fraction and a time zone (``Z``, ``UTC`` or an offset) are optional. A time
    without a time zone is local time.

    :raises ValueError: the date is impossible, or a daylight saving change has skipped or repeated the local time.
    """
    match = _DATE_TIME.match(text.strip())
    if match is None:
        return None
    day, clock, zone = match.groups(default="")
    zone = "+00:00" if zone in ("Z", "UTC") else zone
    if len(zone) == len("+0100"):
        zone = f"{zone[:3]}:{zone[3:]}"
    fraction = clock.partition(".")[2]
    clock = clock if not fraction else f"{clock.partition('.')[0]}.{fraction[:6].ljust(6, '0')}"
    try:
        time = dt.datetime.fromisoformat(f"{day} {clock}{zone}")
    except ValueError as error:
        raise ValueError(f"{text} is not a time: {error}") from error
    moment, other = time.timestamp(), time.replace(fold=1).timestamp()
    if moment < other:
        raise ValueError(
            f"{text} occurs twice in local time, because clocks were set back: write {utc_text(moment)} or "
            f"{utc_text(other)}"
        )
    if moment > other:
        raise ValueError(f"{text} does not exist in local time (clocks were set forward). Write it in UTC, with a Z")
    return moment


def time_option_text(moment: float) -> str:
    """Format a Unix time as a value of the option ``moment``, such as ``2026-12-21T14:05:00.250``.

    The result is in local time, or in UTC with a ``Z`` if a daylight saving change makes the local time ambiguous.
    """
    utc = dt.datetime.fromtimestamp(moment, dt.timezone.utc)
    local, zone = utc.astimezone().replace(tzinfo=None), ""
    if local.replace(fold=0).timestamp() != local.replace(fold=1).timestamp():
        local, zone = utc, "Z"
    return f"{local:%Y-%m-%dT%H:%M:%S}.{local.microsecond // 1000:03}{zone}"


def utc_text(moment: float) -> str:
    """Format a Unix time in UTC with whole seconds, such as ``2026-12-21T14:05:00Z``."""
    return f"{dt.datetime.fromtimestamp(moment, dt.timezone.utc):%Y-%m-%dT%H:%M:%SZ}"


def parse_time(text: str) -> float:
    """Convert a date and time such as ``2026-12-21 14:05`` to Unix time. Without a time zone, it is local time.

    :raises ValueError: the string has another format, or the time is impossible or ambiguous.
    """
    moment = parse_time_or_none(text)
    if moment is None:
        raise ValueError(f"{text!r} is not a time such as 2026-12-21 14:05")
    return moment


def parse_point_in_time(text: str, now: float) -> float:
    """Convert a point in time to Unix time.

    The string is a date and time (local unless it has a time zone), a Unix time with ten digits and an optional
    fraction, or a duration such as ``2h``, which means two hours before the Unix time ``now``.

    :raises ValueError: the string has none of these formats. For any other number without a unit, the message suggests
        a fix.
    """
    if _UNIX_TIME.match(text):
        return float(text)
    if re.fullmatch(r"\d+\.?\d*", text):
        raise ValueError(f"{text} has no unit. {_suggest_format(text)}")
    return now - parse_duration(text) if re.fullmatch(r"\d+\w", text) else parse_time(text)


def _suggest_format(digits: str) -> str:
    """Suggest a time or a duration for a number without a unit, such as ``Write 12h if these are hours``."""
    with contextlib.suppress(KeyError, ValueError):
        return f"Write {dt.datetime.strptime(digits, _COMPACT_FORMATS[len(digits)]):%Y-%m-%dT%H:%M:%S} for that time"
    return f"Write {digits}h if these are hours" if digits.isdigit() else "Write a whole number of minutes, such as 90m"


def time_text(moment: float) -> str:
    """Format a Unix time in local time, followed by UTC in parentheses. If the local zone is UTC, show only UTC."""
    utc = dt.datetime.fromtimestamp(moment, dt.timezone.utc)
    local = utc.astimezone()
    in_utc = f"{utc:%Y-%m-%d %H:%M:%S} UTC"
    return in_utc if not local.utcoffset() else f"{local:%Y-%m-%d %H:%M:%S %Z} ({in_utc})"


def find_json_time(text: str, key: str) -> float | None:
    """Return the first timestamp under ``key`` in etcd's JSON output as Unix time, or ``None`` if there is none.

    :raises ValueError: the timestamp has the right format, but is an impossible time.
    """
    match = re.search(rf'"{key}":"(\d{{4}}-[^"]+)"', text)
    return parse_time_or_none(match[1]) if match is not None else None
