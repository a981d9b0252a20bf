# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extract from a server's log lines why the server is not healthy. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

from .._client.gateway import parse_json_object
from .._core.settings.environment import SECRETS

MAX_LINES = 20

_STACK_TRACE = re.compile(r',"stacktrace":"(?:[^"\\]|\\.)*"')
_FATAL_LEVELS = ("panic", "fatal")
_SEVERE_LEVELS = ("error", "dpanic", *_FATAL_LEVELS)
# The prefixes of fatal messages from container engines, and from Go's runtime.
_ENGINE_PREFIXES = ("Error: ", "docker: ")
_FATAL_PREFIXES = ("panic:", "fatal error:", *_ENGINE_PREFIXES)
# These errors are root causes, so they take precedence over the errors that etcd logs after them.
_ROOT_CAUSES = ("the member has been permanently removed from the cluster", "no space left on device")
# Go appends this note to a panic that was caught and raised again.
_RECOVERED = re.compile(r" \[recovered.*\]\Z")
# Matches the usage hints that container engines print after an error.
_USAGE_HINT = re.compile(r"\s*(See '|Run '|Usage: )")
# Lines in etcd's text formats with a level below error, and systemd's routine messages about a unit.
_ROUTINE = re.compile(
    r" [DINW] \| |\t(debug|info|warn)\t|\b(INFO|WARNING)[]:]|^(Start|Stopp)(ing|ed) |^Failed to start "
    r"|\.service: (Scheduled restart|Failed with result|Deactivated|Succeeded|Consumed|Start request repeated)"
)
_FROM_SYSTEMD = re.compile(r"\S+\.service: ")
_EXIT_OF_UNIT = ".service: Main process exited"
_PEER_TIMEOUT = re.compile(r"rejected connection.*read tcp.*i/o timeout|TLS handshake timeout")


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
    causes = [line for line in lines if any(cause in str(_parse_line(line).get("error")) for cause in _ROOT_CAUSES)]
    repetitions = {f"panic: {_parse_line(line).get('msg')}" for line in lines if _level(line) == "panic"}
    severe = [line for line in lines if _is_severe(line) and _RECOVERED.sub("", line.strip()) not in repetitions]
    # etcd logs invalid settings as warnings before it exits.
    errors = [line for line in lines if _parse_line(line).get("error")]
    plain = [line for line in lines if _is_plain_complaint(line)]
    others = [line for line in plain if _EXIT_OF_UNIT not in line] or plain
    for line in (causes or severe or errors or others)[-1:]:
        record = _parse_line(line)
        parts = [str(record[key]) for key in ("msg", "error") if record.get(key)]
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


def has_stalled_handshakes(lines: t.Sequence[str]) -> bool:
    """Return whether connections between peers were opened, and then timed out before their TLS handshake ended."""
    return any(map(_PEER_TIMEOUT.search, lines))


def fatal_error(lines: t.Sequence[str]) -> str:
    """Return the ``summarize_failure`` of the log lines that report an exit of the server, or an empty string."""
    fatal = [line for line in lines if _level(line) in _FATAL_LEVELS or line.lstrip().startswith(_FATAL_PREFIXES)]
    return summarize_failure(relevant_lines(fatal))


def _level(line: str) -> str:
    """Return the lowercase ``level`` field of a JSON log line, or an empty string."""
    return str(_parse_line(line).get("level", "")).lower()


def _is_severe(line: str) -> bool:
    """Return whether a line has the level ``error`` or higher, or is a fatal message of Go or a container engine."""
    return _level(line) in _SEVERE_LEVELS or line.lstrip().startswith(_FATAL_PREFIXES)


def _is_plain_complaint(line: str) -> bool:
    """Return whether a line has no level and is no routine message, as when etcd rejects its options."""
    return bool(line.strip()) and not (_level(line) or _USAGE_HINT.match(line) or _ROUTINE.search(line))


def _parse_line(line: str) -> dict[str, t.Any]:
    """Parse the JSON object in a log line. Return an empty dictionary if the line has no such object."""
    return parse_json_object("".join(line.partition("{")[1:])) or {}
