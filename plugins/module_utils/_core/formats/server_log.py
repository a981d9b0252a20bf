# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse a server's log lines, and extract why the server is not healthy. This module does no I/O."""

from __future__ import annotations

import contextlib
import json
import re
import typing as t

from ..duration import find_json_time, parse_time_or_none
from ..settings.environment import SECRETS
from .log_messages import ROOT_CAUSES

MAX_LINES = 20

# With log-format: console, tabs separate the time, the level, the logger and caller, the message, and further fields.
_CONSOLE_LINE = re.compile(
    r"\t(?P<level>debug|info|warn|error|dpanic|panic|fatal)\t"
    r"(?:(?:\S+\t)?\S+\.go:\d+\t)?(?P<message>.*?)(?:\t(?P<fields>\{.*))?\Z"
)
# The default format of etcd 3.4.
_CAPNSLOG_LINE = re.compile(r"\d (?P<letter>[DINWEC]) \| (?P<message>.*)")
# The time at the start of a line in these two formats, possibly after the prefix of a Procfile runner.
_LEADING_TIME = re.compile(r"(?:^|\| +)(\d{4}-\d\d-\d\d[T ][\d:.]+(?:Z|[+-][\d:]+)?)(?:\t| [DINWEC] \|)")
_LEVEL_BY_LETTER = {"D": "debug", "I": "info", "N": "info", "W": "warn", "E": "error", "C": "fatal"}
_STACK_TRACE = re.compile(r',"stacktrace":"(?:[^"\\]|\\.)*"')
_FATAL_LEVELS = ("panic", "fatal")
_SEVERE_LEVELS = ("error", "dpanic", *_FATAL_LEVELS)
# The prefixes of fatal messages from container engines, and from Go's runtime.
_ENGINE_PREFIXES = ("Error: ", "docker: ")
_FATAL_PREFIXES = ("panic:", "fatal error:", *_ENGINE_PREFIXES)
# Go appends this note to a panic that was caught and raised again.
_RECOVERED = re.compile(r" \[recovered.*\]\Z")
# Matches the usage hints that container engines print after an error.
_USAGE_HINT = re.compile(r"\s*(See '|Run '|Usage: )")
# Routine messages of etcd's libraries, and of systemd about a unit.
_ROUTINE = re.compile(
    r"\b(INFO|WARNING)[]:]|^(Start|Stopp)(ing|ed) |^Failed to start "
    r"|\.service: (Scheduled restart|Failed with result|Deactivated|Succeeded|Consumed|Start request repeated)"
)
_FROM_SYSTEMD = re.compile(r"\S+\.service: ")
_EXIT_OF_UNIT = ".service: Main process exited"


class LogRecord(t.NamedTuple):
    """The parts of a log line, with the levels of the JSON format. A part that the line lacks is empty."""

    level: str
    message: str
    error: str = ""


def parse_line(line: str) -> LogRecord:
    """Parse a line in any of etcd's log formats."""
    console = _CONSOLE_LINE.search(line)
    if console is not None:
        error = _parse_fields(console["fields"] or "").get("error")
        return LogRecord(console["level"], console["message"], str(error or ""))
    fields, capnslog = _parse_fields(line), _CAPNSLOG_LINE.search(line)
    level, message, error = (str(fields.get(key) or "") for key in ("level", "msg", "error"))
    if capnslog is not None and not level:
        return LogRecord(_LEVEL_BY_LETTER[capnslog["letter"]], capnslog["message"])
    return LogRecord(level.lower(), message, error)


def select_lines_since(lines: t.Iterable[str], since: float) -> t.Iterator[str]:
    """Yield the non-empty lines from the Unix time ``since`` on. A line without a time has the previous time."""
    is_recent = False
    for line in lines:
        with contextlib.suppress(ValueError):  # the time is impossible or ambiguous
            leading = _LEADING_TIME.search(line)
            logged = parse_time_or_none(leading[1]) if leading else find_json_time(line, "ts")
            is_recent = is_recent if logged is None else logged >= since
        if is_recent and line.strip():
            yield line.rstrip()


def relevant_lines(lines: t.Sequence[str]) -> tuple[str, ...]:
    """Return at most ``MAX_LINES`` of the last log lines, in their original order and without ``stacktrace`` fields.

    Lines that name a secret variable are left out, because etcd logs all of its variables when it starts.
    """
    lines = [_STACK_TRACE.sub("", line) for line in lines if not any(name in line for name in SECRETS)]
    if len(lines) <= MAX_LINES:
        return tuple(lines)
    severe = [number for number, line in enumerate(lines) if _is_severe(line)]
    severe = (severe or [number for number, line in enumerate(lines) if _is_plain_complaint(line)])[-MAX_LINES // 2 :]
    tail = range(len(lines) - (MAX_LINES - len(severe)), len(lines))
    return tuple(lines[number] for number in sorted({*severe, *tail}))


def summarize_failure(lines: t.Sequence[str]) -> str:
    """Return the message that best explains a failure, or an empty string if no line qualifies."""
    causes = [
        line
        for line in lines
        if any(cause in (parse_line(line).error or parse_line(line).message) for cause in ROOT_CAUSES)
    ]
    repetitions = {f"panic: {parse_line(line).message}" for line in lines if parse_line(line).level == "panic"}
    severe = [line for line in lines if _is_severe(line) and _RECOVERED.sub("", line.strip()) not in repetitions]
    # etcd logs invalid settings as warnings before it exits.
    errors = [line for line in lines if parse_line(line).error]
    plain = [line for line in lines if _is_plain_complaint(line)]
    others = [line for line in plain if _EXIT_OF_UNIT not in line] or plain
    for line in (causes or severe or errors or others)[-1:]:
        record = parse_line(line)
        parts = filter(None, (record.message, record.error))
        return (": ".join(parts) or line.strip()).rstrip(".")
    return ""


def is_engine_failure(lines: t.Sequence[str]) -> bool:
    """Return whether the message that best explains a failure comes from a container engine, and not from etcd."""
    return summarize_failure(lines).startswith(_ENGINE_PREFIXES)


def name_source(lines: t.Sequence[str]) -> str:
    """Return who has written the message that best explains a failure, as the start of a sentence."""
    if is_engine_failure(lines):
        return "The container engine reported"
    return "systemd logged" if _FROM_SYSTEMD.match(summarize_failure(lines)) else "etcd logged"


def fatal_error(lines: t.Sequence[str]) -> str:
    """Return the ``summarize_failure`` of the log lines that report an exit of the server, or an empty string."""
    fatal = [
        line for line in lines if parse_line(line).level in _FATAL_LEVELS or line.lstrip().startswith(_FATAL_PREFIXES)
    ]
    return summarize_failure(relevant_lines(fatal))


def _is_severe(line: str) -> bool:
    """Return whether a line has the level ``error`` or higher, or is a fatal message of Go or a container engine."""
    return parse_line(line).level in _SEVERE_LEVELS or line.lstrip().startswith(_FATAL_PREFIXES)


def _is_plain_complaint(line: str) -> bool:
    """Return whether a line has no level and is no routine message, as when etcd rejects its options."""
    return bool(line.strip()) and not (parse_line(line).level or _USAGE_HINT.match(line) or _ROUTINE.search(line))


def _parse_fields(text: str) -> dict[str, t.Any]:
    """Parse the JSON object at the end of a text. Return an empty dictionary if the text has no such object."""
    try:
        return dict(json.loads("".join(text.partition("{")[1:])))
    except ValueError:
        return {}
