# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turn the ``EXAMPLES`` of a plugin into tasks, and compare results with its ``RETURN``.

A plugin is named by its path below ``plugins``, such as ``modules/member``.
"""

from __future__ import annotations

import ast
import collections.abc
import re
import typing as t
from pathlib import Path

import yaml
from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.etcd import plugins

Json = t.Mapping[str, t.Any]

# What must not be left in an example that runs: a server or a path that does not belong to the test.
_FOREIGN_RESOURCE = re.compile(r"https?://\S+|\S+:23(?:79|80)\b|(?<![\w/.-])/(?:etc|root|var)/\S+")
# Ansible's own return values, and the details of errors that docs/development/architecture.md lists for all modules.
_COMMON_KEYS = frozenset(
    {
        "ansible_parsed",
        "attempts",
        "changed",
        "deprecations",
        "diff",
        "exception",
        "failed",
        "invocation",
        "msg",
        "warnings",
    }
)
_ERROR_DETAILS = frozenset({"endpoint", "reason", "temporary", "timeout"})
_TYPES: dict[str, t.Any] = {
    "bool": bool,
    "dict": collections.abc.Mapping,
    "float": (int, float),
    "int": int,
    "list": list,
    "raw": object,
    "str": str,
}


def _read_block(plugin: str, name: str) -> str:
    """Return a documentation block. Like ``ansible-doc``, this does not import the plugin."""
    source = Path(plugins.__path__[0], f"{plugin}.py").read_text()
    assignments = (node for node in ast.parse(source).body if isinstance(node, ast.Assign))
    (block,) = (ast.literal_eval(node.value) for node in assignments if ast.unparse(node.targets[0]) == name)
    return str(block)


def _load_examples(text: str, replacements: t.Mapping[str, str], skipped: t.Sequence[str]) -> list[dict[str, t.Any]]:
    for original, replacement in replacements.items():
        text = text.replace(original, replacement)
    return [example for example in yaml.safe_load(text) if example["name"] not in skipped]


def example_tasks(
    plugin: str, replacements: t.Mapping[str, str], preparations: t.Mapping[str, str], skipped: t.Sequence[str]
) -> str:
    """Return a task file that runs the examples, and appends the plugin's results to ``run_examples_results``."""
    text = _read_block(plugin, "EXAMPLES")
    unknown = [part for part in (*replacements, *preparations, *skipped) if part not in text]
    if unknown:
        raise AnsibleFilterError(f"The examples of {plugin} do not contain: {', '.join(unknown)}")
    # The replacements themselves may look foreign, for example in a checkout below /root.
    remainder = _load_examples(text, dict.fromkeys(replacements, "replaced"), skipped)
    foreign = _FOREIGN_RESOURCE.findall(yaml.safe_dump(remainder))
    if foreign:
        raise AnsibleFilterError(f"The examples of {plugin} need replacements for: {', '.join(foreign)}")

    tasks: list[Json] = []
    for example in _load_examples(text, replacements, skipped):
        if example["name"] in preparations:
            tasks.append({"ansible.builtin.include_tasks": str(preparations[example["name"]])})
        tasks.append(example)
        if f"quorum.etcd.{Path(plugin).name}" in example:
            variable = example.setdefault("register", "run_examples_result")
            results = f"{{{{ run_examples_results + [{variable}] }}}}"
            tasks.append({"name": "Keep the result", "ansible.builtin.set_fact": {"run_examples_results": results}})
    return yaml.safe_dump(tasks, sort_keys=False)


def differences_from_return(results: t.Sequence[Json], plugin: str) -> list[str]:
    """Describe each value that is undocumented, has another type, or is missing although it is always returned."""
    documented = yaml.safe_load(_read_block(plugin, "RETURN"))
    return [text for result in results if not result.get("skipped") for text in _compare_result(result, documented)]


def never_returned(results: t.Sequence[Json], plugin: str) -> list[str]:
    """List the values that are documented for some successful calls, but that are in none of the results.

    The conditions in ``RETURN`` are prose, so a test must name the values that it does not expect.
    """
    documented = yaml.safe_load(_read_block(plugin, "RETURN"))
    expected = {name for name, value in documented.items() if not value["returned"].startswith("failure")}
    return sorted(expected.difference(*results))


def _compare_result(result: Json, documented: Json) -> t.Iterator[str]:
    has_failed = bool(result.get("failed"))
    for name in sorted(result.keys() - documented.keys() - _COMMON_KEYS):
        if not (has_failed and name in _ERROR_DETAILS):
            yield f"{name} is not documented"
    # The collection's action plugins drop undocumented values with a warning.
    yield from (str(warning) for warning in result.get("warnings", ()) if "undocumented" in str(warning))
    for name, description in documented.items():
        condition = description["returned"]
        if name in result:
            if condition.startswith("failure") and not has_failed:
                yield f"{name} is documented only for failures"
            yield from _compare_value(name, result[name], description)
        elif re.fullmatch("always|failure" if has_failed else "always|success(, and .*)?", condition):
            yield f"{name} is missing"


def _compare_value(path: str, value: t.Any, description: Json) -> t.Iterator[str]:
    if value is None and "V(null)" in str(description.get("description")):
        return
    if not isinstance(value, _TYPES[description["type"]]):
        yield f"{path} is {value!r}, which is no {description['type']}"
    elif description["type"] == "list":
        element_description = {**description, "type": description.get("elements", "raw")}
        for element in value:
            yield from _compare_value(f"{path}[]", element, element_description)
    elif "contains" in description:
        fields = description["contains"]
        for name in sorted({*value, *fields}):
            if name not in fields:
                yield f"{path}.{name} is not documented"
            elif name in value:
                yield from _compare_value(f"{path}.{name}", value[name], fields[name])
            elif "returned" not in fields[name]:
                yield f"{path}.{name} is missing"


class FilterModule:
    """The filters of the role ``run_examples``."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {function.__name__: function for function in (example_tasks, differences_from_return, never_returned)}
