# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Filter module results. A host may be compromised, so its result is treated as data and never as an instruction."""

from __future__ import annotations

import ast
import dataclasses
import functools
import re
import typing as t
from pathlib import Path

from ansible.module_utils.common.yaml import yaml_load

from ...module_utils._core.errors import Problem
from ...module_utils._core.text import without_control_characters
from ...module_utils._core.version import Version

_MODULES = Path(__file__).parents[2] / "modules"

# The return values that Ansible documents for all modules, with those of a failed or an asynchronous execution.
_COMMON_KEYS = frozenset(
    {
        *("changed", "deprecations", "diff", "exception", "failed", "invocation", "msg", "skipped", "warnings"),
        *("ansible_parsed", "module_stderr", "module_stdout", "rc", "unreachable"),
        *("ansible_job_id", "finished", "results_file", "started"),
    }
)
# AnsibleModule adds these to a result that has ``dest``.
_FILE_KEYS = frozenset({"gid", "group", "mode", "owner", "secontext", "size", "state", "uid"})
# Error details, which any module may return, and the keys that modules return for their action plugins. See
# docs/development/architecture.md.
DETAIL_KEYS = frozenset(
    {
        *("challenge", "endpoint", "log", "missing", "reason", "refusals", "remedy", "root", "temporary", "timeout"),
        *("copied", "needs", "traceback", "wanted"),
    }
)
# ansible-core removes such keys from a module's result, and then adds its own.
_INTERNAL_PREFIX = "_ansible_"
_INTERPRETER_FACT = "discovered_interpreter_python"
# The module setup returns only these facts. A fact with another name could override an inventory variable.
_SETUP_FACT = re.compile(rf"ansible_|facter_|ohai_|(gather_subset|module_setup|{_INTERPRETER_FACT})\Z")

Result = dict[str, t.Any]


@functools.cache
def allowed_keys(module: str) -> frozenset[str]:
    """Return the keys that a module of this collection may return."""
    documented = frozenset(_read_return_values(module))
    return documented | _COMMON_KEYS | DETAIL_KEYS | (_FILE_KEYS if "dest" in documented else frozenset())


def _read_return_values(module: str) -> t.Mapping[str, t.Any]:
    """Parse a module's ``RETURN`` documentation. Like ``ansible-doc``, this does not import the module."""
    for statement in ast.parse((_MODULES / f"{module}.py").read_bytes()).body:
        if isinstance(statement, ast.Assign) and ast.unparse(statement.targets[0]) == "RETURN":
            return yaml_load(ast.literal_eval(statement.value)) or {}
    return {}


def filter_result(module: str, answer: t.Mapping[str, t.Any]) -> Result:
    """Return only the documented keys of a module's result, with a warning added if other keys were dropped.

    The only fact that is kept is the discovered Python interpreter. Control characters in messages are escaped, and
    ``needs``, the release that the host asks for, is reduced to a release and a valid version, or else to an empty
    dictionary.
    """
    result = _filter_keys(answer, allowed_keys(module), lambda name: name == _INTERPRETER_FACT)
    if "needs" in result:
        result["needs"] = _needed_release(result["needs"])
    return result


def read_refusals(records: t.Any, host: str) -> list[Result]:
    """Return the refusals in a host's answer with that host as their subject, or nothing if they are malformed."""
    try:
        texts = [[str(record[key]) for key in ("code", "reason", "remedy")] for record in records]
    except (KeyError, TypeError):
        return []
    return [
        dataclasses.asdict(Problem(code, host, reason, remedy))
        for code, reason, remedy in escape_control_characters(texts)
    ]


def filter_facts(answer: t.Mapping[str, t.Any]) -> Result:
    """Return the result of the module ``setup`` without the facts that could override variables."""
    return _filter_keys(answer, _COMMON_KEYS, lambda name: bool(_SETUP_FACT.match(name)))


def _filter_keys(answer: t.Mapping[str, t.Any], keys: t.Container[str], is_fact: t.Callable[[str], bool]) -> Result:
    """Return a copy of a module's result with only the allowed ``keys``, and the facts that ``is_fact`` accepts.

    Control characters in ``msg``, ``warnings`` and ``diff`` are escaped.
    """
    result = {key: value for key, value in answer.items() if key in keys or key.startswith(_INTERNAL_PREFIX)}
    facts = answer.get("ansible_facts")
    facts = facts if isinstance(facts, dict) else {}
    kept_facts = {name: value for name, value in facts.items() if is_fact(name)}
    if kept_facts:
        result["ansible_facts"] = kept_facts
    ignored = sorted((answer.keys() - result.keys() - {"ansible_facts"}) | (facts.keys() - kept_facts.keys()))
    if ignored:
        warning = f"Ignored undocumented keys in the answer of a host: {', '.join(ignored)}"
        result["warnings"] = [*(result.get("warnings") or ()), warning]
    # Callbacks print these as they are, and everything else as JSON or YAML.
    for key in ("msg", "warnings", "diff"):
        if key in result:
            result[key] = escape_control_characters(result[key])
    return result


def escape_control_characters(value: t.Any) -> t.Any:
    """Return a value with terminal control characters escaped in its strings, including in lists and dictionaries.

    The keys of dictionaries are not escaped.
    """
    match value:
        case str():
            return without_control_characters(value)
        case dict():
            return {key: escape_control_characters(item) for key, item in value.items()}
        case list():
            return list(map(escape_control_characters, value))
        case _:
            return value


def _needed_release(needs: t.Any) -> Result:
    """Reduce a module's ``needs`` to ``release`` and a valid ``version``, or to an empty dictionary if that fails.

    The version must be validated because the roles insert it, and nothing else, into the download sources.
    """
    version = Version.parse_or_none(str(needs.get("version"))) if isinstance(needs, dict) else None
    return {} if version is None else {"release": str(needs.get("release")), "version": str(version)}
