# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identify what the result of a stage of the soak test depends on: the product, and the stage's own inputs."""

from __future__ import annotations

import ast
import hashlib
import os
import posixpath
import subprocess
import typing as t
from pathlib import Path, PurePosixPath

from .runner import Stage

_PRODUCT = ("extensions/", "galaxy.yml", "meta/", "playbooks/", "plugins/", "roles/")
_NEVER_INPUTS = (".github/", "changelogs/")
# Other programs load the Python files in these directories.
_ALWAYS_INPUTS = ("tests/lab/", "tests/integration/targets/")
_COLLECTION_PACKAGE = "ansible_collections.quorum.etcd."
_DIGEST_CHARACTERS = 12


class Tree:
    """The files of a checkout that git does not ignore, as they were when the object was created."""

    def __init__(self, checkout: Path) -> None:
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        names = subprocess.check_output(command, cwd=checkout, text=True).split("\0")
        self._checkout = checkout
        self._contents = {name: (checkout / name).read_bytes() for name in names if (checkout / name).is_file()}
        self._references: dict[str, set[str]] = {}

    def identify_product(self) -> str:
        """Return a digest of the files that users run."""
        return self._compute_digest(filter(_is_product, self._contents))

    def identify_inputs(self, stage: Stage) -> str:
        """Return a digest of a stage's commands and input files, which is the same in every checkout."""
        words = [word.replace(f"{self._checkout}{os.sep}", "") for command in stage.commands for word in command]
        return self._compute_digest(self.find_inputs(stage), *words)

    def find_inputs(self, stage: Stage) -> set[str]:
        """Return the files outside the product that a stage may read.

        A page or a Python file of the tests counts only if the stage's code imports or names the file.
        """
        waiting = [name for name in self._contents if _is_shared_input(name)]
        waiting += [name for command in stage.commands for word in command for name in self._find_selected_files(word)]
        inputs: set[str] = set()
        while waiting:
            name = waiting.pop()
            if name in self._contents and name not in inputs and not _is_product(name):
                inputs.add(name)
                if name.endswith(".py"):
                    waiting += self._find_references(name)
        return inputs

    def _find_selected_files(self, word: str) -> list[str]:
        """Return the files that a word of a command selects, as a module, a file or a directory."""
        if word.startswith("tests."):
            return [f"{word.replace('.', '/')}.py"]
        if word.startswith("tests/"):
            return [name for name in self._contents if f"{name}/".startswith(f"{word}/")]
        return []

    def _find_references(self, name: str) -> set[str]:
        """Return the files that a Python file may use. Not all of the files exist."""
        if name not in self._references:
            nodes = list(ast.walk(ast.parse(self._contents[name])))
            strings = [node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)]
            endings = tuple(f"/{text}" for text in strings if text.endswith((".md", ".py")))
            self._references[name] = {
                *(f"{path}.py" for node in nodes for path in _list_imported_paths(name, node)),
                *(other for other in self._contents if f"/{other}".endswith(endings)),
            }
            if posixpath.basename(name).startswith("test_"):
                self._references[name].update(str(parent / "conftest.py") for parent in PurePosixPath(name).parents)
        return self._references[name]

    def _compute_digest(self, names: t.Iterable[str], *words: str) -> str:
        lines = [f"{hashlib.sha256(self._contents[name]).hexdigest()} {name}" for name in sorted(names)]
        return hashlib.sha256("\n".join([*lines, *words]).encode()).hexdigest()[:_DIGEST_CHARACTERS]


def _is_product(name: str) -> bool:
    return name.startswith(_PRODUCT) and not name.endswith(".md")


def _is_shared_input(name: str) -> bool:
    """Return whether a file counts for every stage, like the lock files, the examples and the test hosts."""
    if name.startswith("tests/") and name.endswith(".py"):
        return name.startswith(_ALWAYS_INPUTS)
    return not name.endswith(".md") and not name.startswith(_NEVER_INPUTS)


def _list_imported_paths(importer: str, node: ast.AST) -> list[str]:
    """Return the paths, without a suffix, that an import statement in the file ``importer`` may refer to."""
    if isinstance(node, ast.Import):
        return [_convert_to_path(alias.name) for alias in node.names]
    if not isinstance(node, ast.ImportFrom):
        return []
    package = PurePosixPath(importer).parents[node.level - 1] if node.level else PurePosixPath()
    module = package / _convert_to_path(node.module or "")
    return [str(module), *(str(module / alias.name) for alias in node.names)]


def _convert_to_path(module: str) -> str:
    return module.removeprefix(_COLLECTION_PACKAGE).replace(".", "/")
