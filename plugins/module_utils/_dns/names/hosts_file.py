# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Manage a marked block of lines in a hosts file."""

from __future__ import annotations

import contextlib
import os
import re
import stat
import typing as t

from ..._machine.files import replace_or_overwrite, reporting_os_errors

_MODE = 0o644


def with_block(text: str, name: str, lines: str) -> str:
    """Return ``text`` with the block ``name`` replaced by ``lines``, or appended. Empty ``lines`` remove the block.

    A BEGIN marker without its own END marker is kept with the lines that follow it, because those lines may belong to
    the user.
    """
    begin, end = _markers(name)
    block = f"{begin}\n{lines}\n{end}\n" if lines else ""
    after, count = _block_pattern(name).subn(lambda _found: block, text)
    if count or not block:
        return after
    if text and not text.endswith("\n"):
        text += "\n"
    return text + block


def _markers(name: str) -> tuple[str, str]:
    """Return the first and the last line of the block ``name``."""
    return f"# BEGIN {name} of quorum.etcd", f"# END {name} of quorum.etcd"


def _block_pattern(name: str) -> re.Pattern[str]:
    """Return a pattern that matches the block ``name``, with the lines between the markers as its first group."""
    begin, end = map(re.escape, _markers(name))
    return re.compile(rf"(?ms)^{begin}\r?$((?:(?!^{begin}\r?$).)*?)^{end}\r?(?:\n|\Z)")


def read_block(path: str, name: str) -> str:
    """Return the lines of the block ``name`` in a file, without the markers.

    :raises Refused: the file cannot be read.
    """
    return "".join(_block_pattern(name).findall(_read(path))).strip()


def read_unmanaged_lines(path: str) -> str:
    """Return the lines of a file that are outside all blocks of the collection.

    :raises Refused: the file cannot be read.
    """
    text = _read(path)
    for name in re.findall(r"(?m)^# BEGIN (\S+) of quorum\.etcd", text):
        text = with_block(text, name, "")
    return text


def write_block(path: str, name: str, lines: str, *, check_mode: bool = False) -> tuple[str, str]:
    """Update the block ``name`` in a file, and keep every other byte. Return the content before and after.

    A missing file is created with mode 0644 if necessary, and a symbolic link is replaced by a file if the content
    changes. In the result, invalid UTF-8 is replaced for display.

    :raises Refused: the file cannot be read or written.
    """
    before = _read(path)
    after = with_block(before, name, lines)
    if after != before and not check_mode:
        mode = stat.S_IMODE(os.stat(path).st_mode) if os.path.exists(path) else _MODE
        with reporting_os_errors(path, "written"):
            replace_or_overwrite(path, after, mode, errors="surrogateescape")
    return _displayable(before), _displayable(after)


def _read(path: str) -> str:
    """Return the content of a file, preserving invalid UTF-8 and line endings, or an empty string if it is missing."""
    options: dict[str, t.Any] = {"encoding": "utf-8", "errors": "surrogateescape", "newline": ""}
    with reporting_os_errors(path, "read"), contextlib.suppress(FileNotFoundError), open(path, **options) as file:
        return str(file.read())
    return ""


def _displayable(text: str) -> str:
    """Replace the bytes that are not valid UTF-8 with U+FFFD, so that the content can be displayed."""
    return text.encode(errors="surrogateescape").decode(errors="replace")
