# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the host tool: a zipapp of the plain sources that ``module_utils/_host_tool/main.py`` imports."""

from __future__ import annotations

import ast
import base64
import functools
import io
import os
import posixpath
import typing as t
import zipfile
from pathlib import Path, PurePosixPath

from ...module_utils._deployment.host_tool.installer import VERSION, VERSION_ENTRY, compute_checksum

_SOURCES = Path(__file__).parents[2] / "module_utils"
_ENTRY_POINT = "_host_tool/main.py"
_PACKAGE = "quorum_etcd"
# Python opens a zipapp by its path for each import, and a run may replace the file at any time. This script therefore
# imports from a file descriptor. Python may read the script itself from the successor of the file whose index it has
# read, so the script's text, position and compression must be the same in all releases.
_MAIN_ENTRY = "__main__.py"
_MAIN = f"""\
import os
import sys

sys.path[0] = "/proc/self/fd/%d" % os.open(sys.path[0], os.O_RDONLY)

from {_PACKAGE}._host_tool.main import main

sys.exit(main(sys.argv[1:]))
"""


@functools.lru_cache(maxsize=None)
def collect_entries() -> dict[str, bytes]:
    """Return the contents of all files of the host tool by archive path, found by following relative imports."""
    sources: dict[str, str] = {}
    existing = {os.path.relpath(path, _SOURCES) for path in _SOURCES.rglob("*.py")}
    waiting = [_ENTRY_POINT]
    while waiting:
        name = waiting.pop()
        if name not in sources and name in existing:
            sources[name] = (_SOURCES / name).read_text(encoding="utf-8")
            waiting += _find_imports(name, sources[name])
    packages = {str(parent / "__init__.py"): "" for name in sources for parent in PurePosixPath(name).parents}
    entries = {f"{_PACKAGE}/{name}": text for name, text in {**packages, **sources}.items()}
    entries.update({_MAIN_ENTRY: _MAIN, VERSION_ENTRY: f"{VERSION}\n"})
    return {name: text.encode() for name, text in entries.items()}


def tool_checksum() -> str:
    """Return the checksum of this collection's host tool, which hosts compare with their installed copy."""
    return compute_checksum(collect_entries())


@functools.lru_cache(maxsize=None)
def build_archive() -> str:
    """Return the archive of this collection's host tool."""
    return pack_entries(collect_entries())


def pack_entries(entries: t.Mapping[str, bytes]) -> str:
    """Build a zip archive, and return it in Base64. The order is fixed and there are no timestamps."""
    stream = io.BytesIO()
    with zipfile.ZipFile(stream, "w") as archive:
        archive.writestr(zipfile.ZipInfo(_MAIN_ENTRY), entries[_MAIN_ENTRY], zipfile.ZIP_STORED)
        for name in sorted(entries.keys() - {_MAIN_ENTRY}):
            archive.writestr(zipfile.ZipInfo(name), entries[name], zipfile.ZIP_DEFLATED)
    return base64.b64encode(stream.getvalue()).decode()


def _find_imports(name: str, source: str) -> t.Iterator[str]:
    """Yield the files that the relative imports of a source file may refer to. Not all of the files exist.

    For ``from .a import b``, these are ``a.py`` and ``a/b.py``, because ``b`` may be a module too.

    :param name: the path of the source file below ``module_utils``. The yielded paths are relative to the same
        directory.
    :param source: the content of that file.
    """
    for node in ast.walk(_parse_through_last_import(source)):
        if isinstance(node, ast.ImportFrom) and node.level:
            levels = [".."] * (node.level - 1)
            base = posixpath.join(posixpath.dirname(name), *levels, *(node.module or "").split("."))
            yield f"{posixpath.normpath(base)}.py"
            for imported in node.names:
                yield posixpath.normpath(f"{base}/{imported.name}.py")


def _parse_through_last_import(source: str) -> ast.Module:
    """Parse a source file up to the first blank line after its last relative import.

    Every observation needs the tool's checksum, and parsing the whole files would take ten times as long.
    """
    before, keyword, after = source.rpartition("from .")
    if not keyword:
        return ast.parse("")
    try:
        return ast.parse(before + keyword + after.partition("\n\n")[0])
    except SyntaxError:  # the blank line is inside a statement
        return ast.parse(source)
