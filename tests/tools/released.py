# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the interface of the released versions, from git's history, for ``tests/unit/collection/test_released.py``.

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

RECORDS = ROOT / "tests" / "unit" / "fixtures" / "released"
VERSIONS_FILE = RECORDS / "versions.yml"

RELEASES = (
    "e451198",
    "e87c250",
    "36571ff",
    "84f0d71",
    "3b8250f9",
    "31ba77ca",
    "8ff112c4",
    "9c5b344f",
    "928bb7e6",
    "96e72dc4",
    "a001c4f1",
    "09ceef88",
)
"""Commits or tags, the newest last."""

INTERNAL_PLUGINS = (
    "filter container_nameservers",
    "filter discovery_urls",
    "filter is_lost_datacenter",
    "lookup site",
    "modules adopt",
    "modules dns_changes",
    "modules dns_names",
    "modules dns_plan",
    "modules find_releases",
    "modules history",
    "modules host_plan",
    "modules observe",
    "modules peer_listener",
    "modules plan",
    "modules reboots",
    "modules reconnect",
    "modules remedy",
    "modules restore",
    "modules server_state",
    "modules show",
    "modules status",
    "modules stop_plan",
    "modules summary",
    "modules switchover",
    "modules turn",
    "modules users",
)
"""The plugins that serve only the collection's roles and playbooks, and that can change in any release."""

FROZEN_INTERNAL_PLUGINS = (
    "filter typed",
    "lookup dns_hosts",
    "lookup dns_usage",
    "lookup required_group",
    "modules peer_ports",
    "modules run_module",
    "modules validate",
)
"""The internal plugins that were released as public, and that must therefore stay compatible."""

_REMOVED_INTERNAL_PLUGINS = ("modules clusters", "modules describe", "modules dns_marker")
"""The internal plugins that only earlier releases have. Their interface would otherwise be recorded as public."""

Documentation = t.Dict[str, t.Any]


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
    internal = name in (*INTERNAL_PLUGINS, *_REMOVED_INTERNAL_PLUGINS)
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
        lines |= {f"action group {group}: {action}" for action in actions}
    for path in collection.glob("roles/*/meta/argument_specs.yml"):
        role = f"role {path.parts[-3]}"
        for entry_point, spec in yaml.safe_load(path.read_text())["argument_specs"].items():
            lines |= {f"{role} tasks_from {entry_point}", *_options(f"{role} variable", spec.get("options", {}))}
    for kind in ("modules", "filter", "lookup", "inventory", "callback"):
        for path in (collection / "plugins" / kind).glob("*.*"):
            lines.update(_plugin(path))
    for refusals in (collection / "docs").rglob("refusals.md"):  # The folder depends on the release.
        lines |= {f"refusal {code}" for code in re.findall(r"(?m)^### (\S+)$", refusals.read_text())}
    return lines


def main() -> None:
    """Write a file for each release, with the lines of its interface that no newer release has, and the versions."""
    recorded: set[str] = set()
    for release in reversed(RELEASES):
        lines = interface(checkout(release) / COLLECTION) - recorded
        (RECORDS / f"{release}.txt").write_text("".join(f"{line}\n" for line in sorted(lines)))
        recorded |= lines
    versions = {
        release: yaml.safe_load((checkout(release) / COLLECTION / "galaxy.yml").read_text())["version"]
        for release in RELEASES
    }
    VERSIONS_FILE.write_text(yaml.safe_dump(versions, explicit_start=True, sort_keys=False))


if __name__ == "__main__":
    main()
