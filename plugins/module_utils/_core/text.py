# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Text and tables for a terminal, and text that people copy from there. Pure."""

from __future__ import annotations

import json
import re
import shlex
import typing as t
import unicodedata

_TEMPLATE = re.compile(r"\{[{%#]")
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_PLAIN = re.compile(r"[\w@%+:./-]+\Z")  # neither shells nor Ansible change it


def aligned(lines: t.Sequence[t.Sequence[str]]) -> list[str]:
    """Lines of equally many cells as indented text, with each column as wide as its longest cell."""
    cells = [[printable(cell) for cell in line] for line in lines]
    widths = [max(map(_width, column)) for column in zip(*cells)]
    return [
        "  " + "  ".join(cell + " " * (width - _width(cell)) for cell, width in zip(line, widths)).rstrip()
        for line in cells
    ]


def printable(text: str) -> str:
    """Text without characters that control a terminal: these are escaped, except for newlines."""
    return "".join(
        character if character == "\n" or character.isprintable() else character.encode("unicode_escape").decode()
        for character in text
    )


def without_control_characters(text: str) -> str:
    """Escape only the characters that control a terminal. Unlike ``printable``, keep tabs and all other Unicode."""
    # A string without any is returned as it is, with the marks that ansible-core has put on it.
    if not _CONTROL.search(text):
        return text
    return _CONTROL.sub(lambda found: found[0].encode("unicode_escape").decode(), text)


def quoted(text: str) -> str:
    """Text between double quotes, which YAML reads as it was."""
    return printable(json.dumps(text, ensure_ascii=False))


def literal(text: str) -> str:
    """``quoted``, so that Ansible does not take it for a template either."""
    return f"!unsafe {quoted(text)}" if _TEMPLATE.search(text) else quoted(text)


def variable_option(name: str, value: str | t.Sequence[str]) -> str:
    """The option by which a playbook gets a variable, as it is typed in a shell."""
    texts = [value] if isinstance(value, str) else value
    if all(map(_PLAIN.match, texts)):
        return f"-e {name}={','.join(texts)}"
    content = literal(value) if isinstance(value, str) else f"[{', '.join(map(literal, texts))}]"
    return f"-e {shlex.quote(f'{{{name}: {content}}}')}"


def key_text(key: bytes) -> str:
    """The name of a key as printable text in one line. Bytes that are no text are escaped."""
    return printable(key.decode("utf-8", "backslashreplace")).replace("\n", "\\n")


def shortened(text: str, width: int = 80) -> str:
    """Text that takes no more columns than this: without its middle, if it is longer."""
    if _beginning(text, width) == text:
        return text
    end = _beginning(text[::-1], width // 3)[::-1]
    return f"{_beginning(text, width - 1 - _width(end))}…{end}"


def _beginning(text: str, width: int) -> str:
    """As much of a text as fits."""
    for position, character in enumerate(text):
        width -= _width(character)
        if width < 0:
            return text[:position]
    return text


def _width(text: str) -> int:
    """How many columns of a terminal it takes. Chinese characters take two, and combining ones none."""
    return sum(
        0 if unicodedata.category(character) in {"Mn", "Me"} else 1 + (unicodedata.east_asian_width(character) in "WF")
        for character in text
    )
