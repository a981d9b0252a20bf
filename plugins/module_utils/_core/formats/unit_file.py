# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse unit files and drop-ins as systemd does, and quote their commands. This module does no I/O."""

from __future__ import annotations

import re
import shlex
import typing as t

_COMMENT = re.compile(r"^[ \t]*[#;].*\n?", re.MULTILINE)
_CONTINUATION = re.compile(r"(?<!\\)((?:\\\\)*)\\\n")  # a backslash that is not itself escaped
_BYTE_ORDER_MARK = "\ufeff"
_NAME = re.compile(r"[A-Z]\w+\Z")  # any other "name" is part of a command that lacks a line continuation
# An empty assignment does not remove dependencies.
_DEPENDENCIES = (
    "After",
    "Before",
    "BindsTo",
    "Conflicts",
    "OnFailure",
    "OnSuccess",
    "PartOf",
    "Requires",
    "RequiresMountsFor",
    "Requisite",
    "Upholds",
    "Wants",
)
# An empty assignment to any directive with one of these prefixes resets all directives with that prefix.
_FAMILIES = ("Assert", "Condition")
_PLAIN_ARGUMENT = re.compile(r"[A-Za-z0-9%+,./:=@_$\[\]-]+")


class Directive(t.NamedTuple):
    """An assignment in a section of the unit file or drop-in at ``path``."""

    section: str
    name: str
    value: str
    path: str


def parse_unit(text: str, path: str = "") -> t.Iterator[Directive]:
    """Yield all assignments, with their continuation lines joined.

    A line that systemd ignores, other than a comment, becomes the value of a directive with an empty name.
    """
    section = ""
    without_comments = _COMMENT.sub("", text.lstrip(_BYTE_ORDER_MARK))
    for line in map(str.strip, _CONTINUATION.sub(r"\1 ", without_comments).splitlines()):
        name, equals, value = map(str.strip, line.partition("="))
        if line.startswith("["):
            section = line.strip("[]")
        elif equals and _NAME.match(name):
            yield Directive(section, name, value, path)
        elif line:
            yield Directive(section, "", line, path)


def list_values(text: str, name: str) -> list[str]:
    """Return the effective values of a directive in a single unit file."""
    return [directive.value for directive in effective_directives(parse_unit(text)) if directive.name == name]


def quote_argument(text: str) -> str:
    """Return the word of a command line such as ``ExecStart=`` that passes ``text`` to the program unchanged."""
    word = text.replace("%", "%%").replace("$", "$$")
    if _PLAIN_ARGUMENT.fullmatch(word):
        return word
    escaped = word.replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'


def unquote_arguments(command: str) -> list[str]:
    """Split a command line whose words are plain or come from ``quote_argument``."""
    return [word.replace("%%", "%").replace("$$", "$") for word in shlex.split(command)]


def list_comments(text: str) -> list[str]:
    """Return the comment lines of a unit."""
    return [comment.strip() for comment in _COMMENT.findall(text)]


def effective_directives(directives: t.Iterable[Directive]) -> tuple[Directive, ...]:
    """Return the assignments that no later empty assignment resets."""
    effective: list[Directive] = []
    for directive in directives:
        if directive.value:
            effective.append(directive)
        elif directive.name not in _DEPENDENCIES:
            effective = [earlier for earlier in effective if not _resets(directive, earlier)]
    return tuple(directive for directive in effective if directive.name)


def _resets(empty: Directive, earlier: Directive) -> bool:
    """Return whether an empty assignment removes an earlier assignment."""
    is_same_family = any(empty.name.startswith(prefix) and earlier.name.startswith(prefix) for prefix in _FAMILIES)
    return empty.section == earlier.section and (is_same_family or empty.name == earlier.name)
