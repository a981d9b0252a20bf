# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check out released commits, and record the last release for ``tests/unit/collection/test_released.py``.

.venv/bin/python -m tests.tools.released
"""

from __future__ import annotations

import ast
import json
import re
import shutil
import subprocess
import typing as t
from pathlib import Path

import yaml

from .environment import CACHE, COLLECTION, ROOT, lock

_RECORDS = ROOT / "tests" / "unit" / "fixtures" / "released"
INTERFACE_FILE = _RECORDS / "interface.txt"
RELEASE_FILE = _RECORDS / "release.yml"

RELEASES = (
    "e451198",
    "e87c250",
    "36571ff",
    "84f0d71",
    "3b8250f9",
    "31ba77ca",
    "8ff112c4",
    "928bb7e6",
    "03d880a8",
    "3e607b62",
    "43ad94d8",
    "ad76feef",
    "f12ee97c",
)
"""The commits that users have received, the newest last. What these commits have stored must still open."""

Documentation = dict[str, t.Any]


def checkout(release: str) -> Path:
    """Return a directory for ``ANSIBLE_COLLECTIONS_PATH`` that has a released version of the collection.

    :raises LookupError: the clone does not have the commit.
    """
    directory = CACHE / "released" / release
    with lock("released"):
        if directory.exists():
            return directory
        archive = subprocess.run(["git", "archive", release], cwd=ROOT, capture_output=True, check=False)
        if archive.returncode:
            raise LookupError(f"no commit {release} in this clone: {archive.stderr.decode().strip()}")
        unfinished = directory.with_name(f".{release}")
        shutil.rmtree(unfinished, ignore_errors=True)
        (unfinished / COLLECTION).mkdir(parents=True)
        subprocess.run(["tar", "--extract"], cwd=unfinished / COLLECTION, input=archive.stdout, check=True)
        unfinished.rename(directory)
    return directory


def _constants(path: Path) -> dict[str, str]:
    """Return the constants of a Python file, such as ``DOCUMENTATION``, without running the file."""
    return {
        node.targets[0].id: str(node.value.value)
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Assign)
        and isinstance(node.targets[0], ast.Name)
        and isinstance(node.value, ast.Constant)
    }


def documentation_of(path: Path) -> tuple[Documentation, Documentation]:
    """Return a plugin's documentation, including the options of its fragments, and its documented return values."""
    if path.suffix == ".yml":
        blocks = yaml.safe_load(path.read_text())
    else:
        constants = _constants(path)
        blocks = {name: yaml.safe_load(constants.get(name, "")) for name in ("DOCUMENTATION", "RETURN")}
    documentation = blocks["DOCUMENTATION"]
    options: Documentation = {}
    for fragment in documentation.get("extends_documentation_fragment", []):
        name, _dot, part = fragment.partition("quorum.etcd.")[2].partition(".")
        if name:
            constants = _constants(path.parents[1] / "doc_fragments" / f"{name}.py")
            options.update(yaml.safe_load(constants[part.upper() or "DOCUMENTATION"]).get("options", {}))
    for name, properties in documentation.get("options", {}).items():
        options[name] = {**options.get(name, {}), **properties}  # as Ansible merges them
    return {**documentation, "options": options}, blocks.get("RETURN") or {}


def is_internal(documentation: Documentation) -> bool:
    """Return whether a plugin serves only the collection's roles and playbooks, and so can change in any release."""
    return str(documentation["short_description"]).startswith("(internal) ")


def _options(parent: str, options: Documentation) -> t.Iterator[str]:
    """Yield the lines that describe the options, for each name and alias."""
    for option, properties in options.items():
        kind = " of ".join(properties[key] for key in ("type", "elements") if key in properties)
        default = "required" if properties.get("required") else f"default {json.dumps(properties.get('default'))}"
        variables = [variable["name"] for source in ("env", "vars") for variable in properties.get(source, ())]
        for name in (option, *properties.get("aliases", ())):
            yield f"{parent} {name}: {kind}, {default}"
            yield from (f"{parent} {name}: choice {json.dumps(choice)}" for choice in properties.get("choices", ()))
            yield from (f"{parent} {name}: from {variable}" for variable in variables)
            yield from _options(f"{parent} {name}", properties.get("suboptions", properties.get("options", {})))


def _results(parent: str, results: Documentation) -> t.Iterator[str]:
    for name, properties in results.items():
        yield f"{parent} {name}: {properties['type']}"
        yield from _results(f"{parent} {name}", properties.get("contains", {}))


def _plugin(path: Path) -> t.Iterator[str]:
    name = f"{path.parent.name} {path.stem}"
    documentation, results = documentation_of(path)
    internal = is_internal(documentation)
    if not internal:
        yield name
        yield from _options(f"{name} option", documentation["options"])
    if not internal or path.stem == "status":  # the results of the module status are written to files
        yield from _results(f"{name} result", results)


def interface(collection: Path) -> set[str]:
    """Return one line for each fact that playbooks, inventories and programs can rely on."""
    playbooks = collection / "playbooks"
    lines = {f"playbook {path.relative_to(playbooks)}" for path in playbooks.rglob("[!_]*.*")}
    for group, actions in yaml.safe_load((collection / "meta" / "runtime.yml").read_text())["action_groups"].items():
        lines |= {f"action group {group} {action}" for action in actions}
    for path in collection.glob("roles/*/meta/argument_specs.yml"):
        role = f"role {path.parts[-3]}"
        for entry_point, spec in yaml.safe_load(path.read_text())["argument_specs"].items():
            lines |= {f"{role} tasks_from {entry_point}", *_options(f"{role} variable", spec.get("options", {}))}
    for kind in ("modules", "filter", "lookup", "inventory", "callback"):
        for path in (collection / "plugins" / kind).glob("*.*"):
            lines.update(_plugin(path))
    refusals = (collection / "docs" / "reference" / "refusals.md").read_text()
    return lines | {f"refusal {code}" for code in re.findall(r"(?m)^### (\S+)$", refusals)}


def main() -> None:
    """Record the interface of the last release, its version, and the version of its host tool."""
    collection = checkout(RELEASES[-1]) / COLLECTION
    INTERFACE_FILE.write_text("".join(f"{line}\n" for line in sorted(interface(collection))))
    installer = collection / "plugins" / "module_utils" / "_deployment" / "host_tool" / "installer.py"
    release = {
        "commit": RELEASES[-1],
        "version": yaml.safe_load((collection / "galaxy.yml").read_text())["version"],
        "host_tool_version": int(_constants(installer)["VERSION"]),
    }
    RELEASE_FILE.write_text(yaml.safe_dump(release, explicit_start=True, sort_keys=False))


if __name__ == "__main__":
    main()
