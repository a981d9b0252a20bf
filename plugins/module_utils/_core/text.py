# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format text and tables for a terminal, and quote values that users copy from there."""

from __future__ import annotations

import json
import re
import shlex
import typing as t
import unicodedata

_TEMPLATE = re.compile(r"\{[{%#]")
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_PLAIN = re.compile(r"[\w@%+:./-]+\Z")  # values that need no quotes for a shell or for Ansible


def format_table(lines: t.Sequence[t.Sequence[str]]) -> list[str]:
    """Format rows as the lines of a table with left-aligned columns.

    Unprintable characters are escaped, and widths are measured in terminal columns. Every row is cut to the number of
    cells in the shortest row.
    """
    cells = [[escape_unprintable(cell) for cell in line] for line in lines]
    widths = [max(map(_width, column)) for column in zip(*cells)]
    return [
        "  " + "  ".join(cell + " " * (width - _width(cell)) for cell, width in zip(line, widths)).rstrip()
        for line in cells
    ]


def escape_unprintable(text: str) -> str:
    """Escape all unprintable characters except newlines, so that the string cannot control a terminal."""
    return "".join(
        character if character == "\n" or character.isprintable() else character.encode("unicode_escape").decode()
        for character in text
    )


def without_control_characters(text: str) -> str:
    """Escape control characters other than tabs and newlines. Unlike ``escape_unprintable``, keep all other Unicode."""
    # Return the original object if possible, because it carries ansible-core's data tags or unsafe marker.
    if not _CONTROL.search(text):
        return text
    return _CONTROL.sub(lambda found: found[0].encode("unicode_escape").decode(), text)


def quote_yaml(text: str) -> str:
    """Return a string as a double-quoted YAML scalar, with unprintable characters escaped."""
    return escape_unprintable(json.dumps(text, ensure_ascii=False))


def quote_yaml_literal(text: str) -> str:
    """Return a string as a double-quoted YAML scalar, tagged ``!unsafe`` if Ansible would treat it as a template."""
    return f"!unsafe {quote_yaml(text)}" if _TEMPLATE.search(text) else quote_yaml(text)


def format_extra_vars_option(name: str, value: str | t.Sequence[str]) -> str:
    """Return the ``-e`` option that passes a string or list to a playbook."""
    texts = [value] if isinstance(value, str) else value
    if all(map(_PLAIN.match, texts)):
        return f"-e {name}={','.join(texts)}"
    content = quote_yaml_literal(value) if isinstance(value, str) else f"[{', '.join(map(quote_yaml_literal, texts))}]"
    return f"-e {shlex.quote(f'{{{name}: {content}}}')}"


def key_text(key: bytes) -> str:
    """Decode an etcd key to a printable string on one line, escaping invalid UTF-8 and control characters."""
    return escape_unprintable(key.decode("utf-8", "backslashreplace")).replace("\n", "\\n")


def shortened(text: str, width: int = 80) -> str:
    """Shorten a string to ``width`` terminal columns by replacing its middle with an ellipsis, if it is too long."""
    if _prefix_within(text, width) == text:
        return text
    end = _prefix_within(text[::-1], width // 3)[::-1]
    return f"{_prefix_within(text, width - 1 - _width(end))}…{end}"


def _prefix_within(text: str, width: int) -> str:
    """Return the longest prefix of a string that fits into ``width`` terminal columns."""
    for position, character in enumerate(text):
        width -= _width(character)
        if width < 0:
            return text[:position]
    return text


def _width(text: str) -> int:
    """Return the width of a string in terminal columns. Wide characters count twice, and combining marks not at all."""
    return sum(
        0 if unicodedata.category(character) in {"Mn", "Me"} else 1 + (unicodedata.east_asian_width(character) in "WF")
        for character in text
    )
