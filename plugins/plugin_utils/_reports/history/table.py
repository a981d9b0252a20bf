# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format the history of changes as a table, with times in the controller's time zone."""

from __future__ import annotations

import datetime as dt
import math
import typing as t

from ....module_utils._core.duration import time_option_text, time_text
from ....module_utils._core.model import format_size
from ....module_utils._core.text import format_extra_vars_option, format_table, shortened

_KEY_COLUMNS, _VALUE_COLUMNS = 60, 100  # longer keys and values are shortened
_DATE_FORMAT = "%Y-%m-%d"
_UNCERTAIN = ", or refused: not known whether it was applied"
_LEAVE_OTHERS = "-e etcd_restore_keys_overwrite=false"

Data = t.Mapping[str, t.Any]


def with_median_times(
    changes: t.Iterable[Data], others: t.Iterable[t.Sequence[float | None]]
) -> t.Iterator[dict[str, t.Any]]:
    """Yield each change with its ``time`` set to the median of the times at which the members recorded it.

    The median is used because a member that was down receives the changes late. ``first`` is set to the earliest time,
    and ``exact`` to true.

    :param others: a list for each member, in the order of ``changes``: the time in seconds since the epoch at which the
        member's WAL had each change, or ``None`` if that is unknown.
    """
    for change, *seen in zip(changes, *others):
        times = sorted(moment for moment in (*seen, change["time"] if change["exact"] else None) if moment is not None)
        # Every member's WAL can restore the state before the earliest time, even if the hosts' clocks differ.
        known = {"time": times[(len(times) - 1) // 2], "exact": True, "first": times[0]} if times else {}
        yield {**change, **known}


def format_history(result: Data, keys: t.Sequence[str], restore: str, *, values: bool = False, source: str = "") -> str:
    """Format the history as a title and a table for a terminal, followed by notes.

    :param result: the result of the module ``history_info``, with ``changes``, ``since``, ``until``, ``gaps`` and
        ``more``.
    :param keys: the key prefixes that the user asked for. They only appear in the title.
    :param restore: the command that restores the cluster.
    :param source: words for the title that say where the changes were read.
    """
    changes = result["changes"]
    since, until = (_local_time(result[name]) for name in ("since", "until"))
    if since.utcoffset() != until.utcoffset():  # daylight saving time repeats or skips an hour, so use UTC
        since, until = (moment.astimezone(dt.timezone.utc) for moment in (since, until))
    several_days = since.date() != until.date()
    where = f" below {', '.join(keys)}" if keys else ""
    known = " found" if result["gaps"] else ""
    count = f"{len(changes)} {'change' if len(changes) == 1 else 'changes'}" if changes else f"no changes{known}"
    end = f"{until:%Y-%m-%d %H:%M:%S %Z}" if several_days else f"{until:%H:%M:%S %Z}"
    lines = [f"{count}{where} from {since:%Y-%m-%d %H:%M:%S} to {end}{source}"]
    if changes:
        heads = ["TIME", "REVISION", "WHAT", "USER", "THROUGH", *(["VALUE"] if values else [])]
        lines += format_table([heads, *(_row(change, since.tzinfo, several_days, values=values) for change in changes)])
    if result["more"]:
        text = "Set etcd_history_since or etcd_history_until to see the others, or raise etcd_history_limit"
        lines.append(f"  There are more than {len(changes):,}. {text}")
    if any(not change["exact"] for change in changes):
        lines.append(
            "  by: the change happened at or before that time. The WAL was not read for a while, or several requests "
            "match"
        )
    lines += [
        f"  NOT KNOWN: what was changed from {time_text(since)} to {time_text(until)}, for which there is no WAL"
        for since, until in result["gaps"]
    ]
    if result["gaps"] == [[result["since"], result["until"]]]:
        lines.append("  → to archive the WAL from now on, set etcd_backup_every and run quorum.etcd.site")
    return "\n".join([*lines, *_restore_hint(changes, restore)])


def _local_time(moment: float) -> dt.datetime:
    """Convert seconds since the epoch to a time in the controller's time zone."""
    return dt.datetime.fromtimestamp(moment, dt.timezone.utc).astimezone()


def _row(change: Data, zone: dt.tzinfo | None, several_days: bool, *, values: bool) -> list[str]:
    """Return the table cells for one change: the time, revision, description, users and members."""
    moment = dt.datetime.fromtimestamp(change["time"], zone)
    clock = f"{moment:%H:%M:%S}.{moment.microsecond // 100_000}"
    users, members = (" or ".join(each or "-" for each in change[name]) for name in ("users", "members"))
    cells = [
        ("" if change["exact"] else "by ") + (f"{moment:{_DATE_FORMAT}} {clock}" if several_days else clock),
        f"{change['revision']:,}" if change["revision"] else "-",
        (change["text"] or _keys_text(change)) + ("" if change["certain"] else _UNCERTAIN),
        users if change["users"] else "not known",
        "-" if change["lease_ended"] else members or "-",
        *([_value_text(change)] if values else []),
    ]
    return [cell.replace("\n", "\\n") for cell in cells]


def _keys_text(change: Data) -> str:
    """Describe a change of keys, such as "/app/a deleted" or "15 keys written, below /app/"."""
    first, count = change["key_changes"][0], change["count"]
    if count > 1:
        actions = {key["action"] for key in change["key_changes"]}
        done = "written" if "deleted" not in actions else "deleted" if len(actions) == 1 else "written or deleted"
        done = "gone, their lease ended" if change["lease_ended"] else done
        directory = change["prefix"].rpartition("/")[0]
        where = (
            f"below {shortened(directory, _KEY_COLUMNS)}/"
            if directory
            else f"{shortened(change['prefix'], _KEY_COLUMNS)}…"
        )
        return f"{count:,} keys {done}, {where}"
    name = shortened(first["key"], _KEY_COLUMNS)
    if first["action"] == "deleted":
        return f"{name} gone, its lease ended" if change["lease_ended"] else f"{name} deleted"
    return f"{name} {first['action']}, {format_size(first['size'])}"


def _value_text(change: Data) -> str:
    """Return the shortened new value, or else the previous value, of a single-key change; otherwise ``""``."""
    key = change["key_changes"][0] if change["count"] == 1 else {}
    value = key.get("value") if key.get("value") is not None else key.get("former_value")
    return "" if value is None else shortened(value, _VALUE_COLUMNS)


def _restore_hint(changes: t.Sequence[Data], restore: str) -> list[str]:
    """Return a line with the command that restores the keys of the largest deletion, or an empty list without one.

    The command restores the state just before the deletion, and does not overwrite existing keys that have the same
    prefix.

    :param restore: the command that restores the cluster, to which the options are appended.
    """
    deleted = [
        change
        for change in changes
        if change["exact"] and change["prefix"] and "\\" not in change["prefix"] and not change["lease_ended"]
        if all(key["action"] == "deleted" for key in change["key_changes"])
    ]
    if not deleted:
        return []
    change = max(deleted, key=lambda change: (change["count"], change["time"]))
    moment = time_option_text(math.floor(change.get("first", change["time"]) * 1000 - 1) / 1000)
    keys = format_extra_vars_option("etcd_restore_keys", [change["prefix"]])
    what = "the key" if change["count"] == 1 else f"the {change['count']:,} keys"
    return [f"  → to bring {what} back: {restore} -e etcd_restore={moment} {keys} {_LEAVE_OTHERS}"]
