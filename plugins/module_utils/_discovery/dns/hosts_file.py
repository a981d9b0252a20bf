# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a block of lines in a hosts file."""

from __future__ import annotations

import contextlib
import os
import re
import stat
import typing as t

from ..._machine.files import changing, write_mounted

_MODE = 0o644


def with_block(text: str, name: str, lines: str) -> str:
    """``text`` with ``lines`` as the block of ``name``, or without that block if ``lines`` is empty."""
    begin, end = (f"# {word} {name} of quorum.etcd" for word in ("BEGIN", "END"))
    block = f"{begin}\n{lines}\n{end}\n" if lines else ""
    after, count = re.subn(rf"(?ms)^{re.escape(begin)}\r?$.*?^{re.escape(end)}\r?(\n|\Z)", lambda _found: block, text)
    if count or not block:
        return after
    if text and not text.endswith("\n"):
        text += "\n"
    return text + block


def write_block(path: str, name: str, lines: str, *, check_mode: bool = False) -> tuple[str, str]:
    """Update the block of ``name`` in the file, and keep all else byte for byte. Returns the content before and after.

    :raises Refused: the file cannot be read or written.
    """
    before = _read(path)
    after = with_block(before, name, lines)
    if after != before and not check_mode:
        mode = stat.S_IMODE(os.stat(path).st_mode) if os.path.exists(path) else _MODE
        with changing(path, "written"):
            write_mounted(path, after, mode, errors="surrogateescape")
    return _shown(before), _shown(after)


def _read(path: str) -> str:
    """The file's text, which may be in any encoding; empty if there is none."""
    options: dict[str, t.Any] = {"encoding": "utf-8", "errors": "surrogateescape", "newline": ""}
    with changing(path, "read"), contextlib.suppress(FileNotFoundError), open(path, **options) as file:
        return str(file.read())
    return ""


def _shown(text: str) -> str:
    return text.encode(errors="surrogateescape").decode(errors="replace")
