# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find in a server's log why it is not healthy. Pure: lines in, lines out."""

from __future__ import annotations

import re
import typing as t

from .._client.gateway import json_object
from .._core.settings.environment import SECRETS

MAX_LINES = 20  # lines in a result

_STACK = re.compile(r',"stacktrace":"(?:[^"\\]|\\.)*"')
_FATAL = ("panic", "fatal")
_SEVERE = ("error", "dpanic", *_FATAL)
# of Go's runtime and of container engines
_PREFIXES = ("panic:", "fatal error:", "Error: ", "docker: ")
# causes, though etcd logs other errors that follow from them later
_CAUSES = ("the member has been permanently removed from the cluster", "no space left on device")
# usage hints of container engines
_HINT = re.compile(r"\s*(See '|Run '|Usage: )")


def relevant_lines(lines: t.Sequence[str]) -> tuple[str, ...]:
    """The last lines without stack traces, at most ``MAX_LINES``; of a long log half are the last errors.

    When it starts, etcd logs all of its variables. Lines with secrets are left out.
    """
    lines = [_STACK.sub("", line) for line in lines if not any(name in line for name in SECRETS)]
    if len(lines) <= MAX_LINES:
        return tuple(lines)
    severe = [number for number, line in enumerate(lines) if _is_severe(line)][-MAX_LINES // 2 :]
    tail = range(len(lines) - (MAX_LINES - len(severe)), len(lines))
    return tuple(lines[number] for number in sorted({*severe, *tail}))


def summary(lines: t.Sequence[str]) -> str:
    """The message of the last error, or else of the last warning with an error, or else the last line."""
    causes = [line for line in lines if any(cause in str(_record(line).get("error")) for cause in _CAUSES)]
    severe = [line for line in lines if _is_severe(line)]
    # invalid settings are logged as warnings before etcd exits
    errors = [line for line in lines if _record(line).get("error")]
    others = [line for line in lines if line.strip() and not _HINT.match(line)]
    for line in (causes or severe or errors or others)[-1:]:
        record = _record(line)
        parts = [str(record[key]) for key in ("msg", "error") if record.get(key)]
        return (": ".join(parts) or line.strip()).rstrip(".")
    return ""


def fatal_error(lines: t.Sequence[str]) -> str:
    """Return the message of the last error that made the server exit, or an empty string if it has logged none."""
    fatal = [line for line in lines if _level(line) in _FATAL or line.lstrip().startswith(_PREFIXES)]
    return summary(relevant_lines(fatal))


def _level(line: str) -> str:
    return str(_record(line).get("level", "")).lower()


def _is_severe(line: str) -> bool:
    return _level(line) in _SEVERE or line.lstrip().startswith(_PREFIXES)


def _record(line: str) -> dict[str, t.Any]:
    return json_object("".join(line.partition("{")[1:])) or {}
