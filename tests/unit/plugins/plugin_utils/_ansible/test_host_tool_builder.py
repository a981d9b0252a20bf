# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How the host tool is built and installed."""

from __future__ import annotations

import ast
import base64
import importlib.util
import io
import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.installer import (
    VERSION,
    HostTool,
    read_identity,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.host_tool_builder import (
    _find_imports,
    build_archive,
    collect_entries,
    pack_entries,
    tool_checksum,
)
from ansible_collections.quorum.etcd.tests.unit.support.host_tool import host_tool

MAX_SIZE_BYTES = 575_000
# Runs the tool as Python does, and moves another file into its place just before the tool is opened for the nth time.
REPLACES_THE_TOOL = """
import itertools, os, runpy, sys

tool, successor, number = sys.argv[1:]
openings = itertools.count(1)


def replace_tool(event, arguments):
    is_tool = event == "open" and (arguments[0] == tool or str(arguments[0]).startswith("/proc/self/fd/"))
    if is_tool and next(openings) == int(number):
        os.replace(successor, tool)


sys.addaudithook(replace_tool)
sys.argv = [tool, "drain", os.path.dirname(tool), "--help"]
runpy.run_path(tool, run_name="__main__")
"""


def test_the_archive_is_small_and_reproducible(monkeypatch: pytest.MonkeyPatch) -> None:
    first = build_archive()
    monkeypatch.setattr("time.time", lambda: 2e9)
    assert pack_entries(dict(reversed(collect_entries().items()))) == first
    assert len(base64.b64decode(first)) < MAX_SIZE_BYTES


def test_the_tool_has_all_that_it_imports_and_nothing_of_ansible() -> None:
    """Compare with the syntax trees, which also have the imports inside functions."""
    entries = collect_entries()
    assert [name for name in entries if not name.endswith(".py")] == ["VERSION"]
    for name, source in entries.items():
        package = ".".join(name.split("/")[:-1])
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.Import):
                assert not any(alias.name.startswith("ansible") for alias in node.names), name
            elif isinstance(node, ast.ImportFrom) and not node.level:
                assert not (node.module or "").startswith("ansible"), name
            elif isinstance(node, ast.ImportFrom):
                path = importlib.util.resolve_name("." * node.level + (node.module or ""), package).replace(".", "/")
                submodules = [f"{path}/{alias.name}.py" for alias in node.names]
                assert f"{path}.py" in entries or all(file in entries for file in submodules), f"{name}: {path}"


@pytest.mark.parametrize(
    "source",
    [
        "from . import (\n    first,\n\n    wanted as other,\n)\n",
        "def load():\n    try:\n        from .wanted import x\n\n    except ImportError:\n        pass\n",
        'from .wanted import x\n\n"""An example:\nfrom .unwanted import y\n\nThe end."""\n',
    ],
    ids=["several-lines", "in-a-function", "in-a-string"],
)
def test_imports_are_found_as_python_reads_them(source: str) -> None:
    found = set(_find_imports("package/file.py", source))
    assert "package/wanted.py" in found
    assert "package/unwanted.py" not in found


def test_the_tool_runs_without_any_library(tmp_path: Path) -> None:
    tool = host_tool(tmp_path)
    tool.install("etcd")
    for arguments, status in (((), 2), (("drain", str(tmp_path), "--help"), 0)):
        command = [sys.executable, "-I", "-S", tool.path, *arguments]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert (done.returncode, (done.stdout + done.stderr).split()[0]) == (status, "usage:")


@pytest.mark.long
@pytest.mark.parametrize("opening", [2, 3, 4, 5, 40])
def test_a_call_survives_a_replacement_of_the_tool(tmp_path: Path, opening: int) -> None:
    tool, successor = host_tool(tmp_path / "present"), host_tool(tmp_path / "next", 100, "moves all other entries")
    tool.install("etcd")
    successor.install("etcd")
    command = [sys.executable, "-I", "-S", "-c", REPLACES_THE_TOOL, tool.path, successor.path, str(opening)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr, done.stdout.split()[:1]) == (0, "", ["usage:"])
    assert not os.path.exists(successor.path)


def test_the_first_entry_is_the_same_in_all_releases() -> None:
    """Otherwise, a call of the previous release's tool can fail while a run replaces the tool."""
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(build_archive()))) as archive:
        entry = archive.getinfo("__main__.py")
    assert (entry.header_offset, entry.compress_type, entry.CRC) == (0, zipfile.ZIP_STORED, 0xC592DC24)


def test_the_checksum_does_not_depend_on_the_compression() -> None:
    stream = io.BytesIO()
    with zipfile.ZipFile(stream, "w", zipfile.ZIP_STORED) as archive:
        for name, content in collect_entries().items():
            archive.writestr(name, content)
    identity = read_identity(stream.getvalue())
    assert identity is not None
    assert (identity.version, identity.checksum) == (VERSION, tool_checksum())


@pytest.mark.parametrize(
    ("version", "change", "is_replaced"),
    [(VERSION, "", False), (VERSION, "other", True), (VERSION - 1, "", True), (VERSION + 1, "other", False)],
    ids=["same", "other-checksum", "older", "newer"],
)
def test_an_installed_tool_is_replaced_depending_on_its_version(
    tmp_path: Path, version: int, change: str, is_replaced: bool
) -> None:
    host_tool(tmp_path, version, change).install("etcd")
    desired = host_tool(tmp_path)
    before = os.stat(desired.path).st_ino
    assert HostTool(str(tmp_path), checksum=tool_checksum()).is_current() != is_replaced
    desired.install("etcd")
    assert (os.stat(desired.path).st_ino != before) == is_replaced
    assert desired.is_current()


@pytest.mark.parametrize("damage", ["truncated", "overwritten", "writable"])
def test_a_newer_tool_is_replaced_if_it_cannot_be_relied_on(tmp_path: Path, damage: str) -> None:
    host_tool(tmp_path, VERSION + 1).install("etcd")
    desired = host_tool(tmp_path)
    path = Path(desired.path)
    content = path.read_bytes()
    if damage == "writable":
        path.chmod(0o666)
    else:
        path.write_bytes(content[:5000] + (bytes(100) + content[5100:] if damage == "overwritten" else b""))
    (tmp_path / ".quorum-etcd.pyz.of-a-killed-run").touch()
    assert not desired.is_current()
    desired.install("etcd")
    assert desired.is_current()
    assert (os.listdir(tmp_path), path.stat().st_mode & 0o777) == (["quorum-etcd.pyz"], 0o644)


def test_nothing_is_installed_below_a_directory_that_others_can_write(tmp_path: Path) -> None:
    (tmp_path / "open").mkdir()
    (tmp_path / "open").chmod(0o777)
    with pytest.raises(Refused, match="writable by all users"):
        host_tool(tmp_path / "open/etcd").install("etcd")
    assert os.listdir(tmp_path / "open") == []


def test_an_image_repository_is_not_a_directory() -> None:
    assert HostTool("gcr.io/etcd-development/etcd").path == "/opt/etcd/quorum-etcd.pyz"
