# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lengths of time such as ``12h`` or ``7d``. Pure."""

from __future__ import annotations

import contextlib
import datetime as dt
import re

_MOMENT = re.compile(r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|[+-]\d\d:?\d\d)?\Z")
_EPOCH = re.compile(r"\d{10}(\.\d+)?\Z")  # since 2001
_DIGITS = {8: "%Y%m%d", 12: "%Y%m%d%H%M", 14: "%Y%m%d%H%M%S"}  # of times that are written without signs
_UNITS = {"m": 60, "h": 3600, "d": 86400, "w": 7 * 86400}


def seconds_of(text: str) -> int:
    """The seconds in a length of time: a whole number of minutes, hours, days or weeks.

    :raises ValueError: it is not valid, or 0.
    """
    match = re.match(r"([1-9][0-9]{0,5})([mhdw])\Z", text.strip())
    if match is None:
        raise ValueError(f"{text!r} is not a length of time such as 12h or 7d")
    return int(match.group(1)) * _UNITS[match.group(2)]


def duration_text(seconds: float) -> str:
    """A length of time for people, such as ``42 min`` or ``3 days``."""
    for unit, length in (("days", 86400), ("h", 3600), ("min", 60)):
        if seconds >= 2 * length:
            return f"{seconds / length:.0f} {unit}"
    return f"{seconds:.0f} s"


def moment_of(text: str) -> float | None:
    """A time in seconds since the epoch, ``None`` if the text is something else. Without a zone, it is the local time.

    :raises ValueError: there is no such time, or there were two, as when clocks are set back in autumn.
    """
    match = _MOMENT.match(text.strip())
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
        raise ValueError(f"{text} was twice in the local time: write {utc_text(moment)} or {utc_text(other)}")
    if moment > other:
        raise ValueError(f"{text} was never in the local time, as clocks were set forward. Write it in UTC, with a Z")
    return moment


def moment_option(moment: float) -> str:
    """A time to type, to a thousandth of a second: in the local zone, or in UTC where clocks show it twice."""
    utc = dt.datetime.fromtimestamp(moment, dt.timezone.utc)
    local, zone = utc.astimezone().replace(tzinfo=None), ""
    if local.replace(fold=0).timestamp() != local.replace(fold=1).timestamp():
        local, zone = utc, "Z"
    return f"{local:%Y-%m-%dT%H:%M:%S}.{local.microsecond // 1000:03}{zone}"


def utc_text(moment: float) -> str:
    """A time to type on any machine, in seconds."""
    return f"{dt.datetime.fromtimestamp(moment, dt.timezone.utc):%Y-%m-%dT%H:%M:%SZ}"


def epoch_of(text: str) -> float:
    """A time in seconds since the epoch, as ``moment_of``.

    :raises ValueError: it is none.
    """
    moment = moment_of(text)
    if moment is None:
        raise ValueError(f"{text!r} is not a time such as 2026-12-21 14:05")
    return moment


def moment_before(text: str, now: float) -> float:
    """A time as ``epoch_of``, in seconds since the epoch, or the one that was so long ago, such as ``2h``.

    :raises ValueError: it is none, or a number without a unit.
    """
    if _EPOCH.match(text):
        return float(text)
    if re.fullmatch(r"\d+\.?\d*", text):
        raise ValueError(f"{text} has no unit. {_probably(text)}")
    return now - seconds_of(text) if re.fullmatch(r"\d+\w", text) else epoch_of(text)


def _probably(digits: str) -> str:
    """What to write instead of a number."""
    with contextlib.suppress(KeyError, ValueError):
        return f"Write {dt.datetime.strptime(digits, _DIGITS[len(digits)]):%Y-%m-%dT%H:%M:%S} for that time"
    return f"Write {digits}h if these are hours" if digits.isdigit() else "Write a whole number of minutes, such as 90m"


def moment_text(moment: float) -> str:
    """A time in the local zone and in UTC."""
    utc = dt.datetime.fromtimestamp(moment, dt.timezone.utc)
    local = utc.astimezone()
    in_utc = f"{utc:%Y-%m-%d %H:%M:%S} UTC"
    return in_utc if not local.utcoffset() else f"{local:%Y-%m-%d %H:%M:%S %Z} ({in_utc})"


def time_of(text: str, key: str) -> float | None:
    """The first time under this key of etcd's JSON, in seconds since the epoch."""
    match = re.search(rf'"{key}":"(\d{{4}}-[^"]+)"', text)
    return moment_of(match[1]) if match is not None else None
