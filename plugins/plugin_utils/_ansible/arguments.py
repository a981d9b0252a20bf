# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates a role's variables, and gathers facts first if the variables need them. Runs on the controller."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.validation import check_type_int
from ansible.module_utils.common.yaml import yaml_load

from .._desired.parse import TYPES
from .._desired.proxy import proxy_errors
from .._desired.settings_table import NEWEST
from .action import Action, Result
from .compat import as_data, connection_variable_names, is_vaulted, with_facts
from .results import filter_facts
from .task_variables import TaskVariables, templates_behind, variables_behind

VERSION = "etcd_version"

_SHOWN = 60
# By role. Those of the others are checked by plans and modules.
_RULES = {"proxy": proxy_errors}
# Their values are not shown. With no_log, Ansible before 2.19 refuses dictionaries with encrypted values.
_SECRET = re.compile(r"_(users|restic|authorities)\Z")
_TRAILING_COMMENT = re.compile(r".*[ \t][#;].*")
_FACT = re.compile(r"\bansible_(?:facts\W{1,3})?(\w*)")
# Variables of the connection and the command line, which need not be defined.
_NO_FACTS = connection_variable_names() | {"ansible_inventory_sources"}


class ValidatingAction(Action):
    """Replaces Ansible's own validation of role arguments, which fails if facts were not gathered."""

    def variables_of(self, variables: Result) -> TaskVariables:
        """The variables of the task's host. An unset version is the newest, since others may compare it."""
        own = TaskVariables(self._templar, variables)
        with contextlib.suppress(AnsibleError):  # it is reported with the other variables
            if VERSION in variables and not own.get(VERSION):
                return own.changed({VERSION: NEWEST})
        return own

    def validate(self, variables: Result, only: t.Iterable[str] | None = None) -> tuple[Result, TaskVariables]:
        """Validate the role's variables, after gathering the facts that they need.

        :param only: limits the validation to these variables and to the variables that they use.
        :returns: the result, which has failed if there are errors, and the variables of the host, with its facts.
        """
        own = self.variables_of(variables)
        path = f"{variables['role_path']}/meta/argument_specs.yml"
        with open(path, encoding="utf-8") as file:
            spec = yaml_load(file)["argument_specs"]["main"]["options"]
        comments = comment_warnings(spec, variables)
        if only is not None:
            needed = set(variables_behind(only, variables))
            spec = {name: option for name, option in spec.items() if name in needed}
        result: dict[str, t.Any] = {"changed": False}
        if lacks_facts(spec, variables):
            gathered = filter_facts(self._execute_module("ansible.legacy.setup", {}, task_vars=variables))
            if gathered.get("failed"):
                return gathered, own
            facts = result["ansible_facts"] = as_data(gathered.get("ansible_facts", {}))
            own = self.variables_of(with_facts(variables, facts))
        values: dict[str, t.Any] = {}
        unclear: list[AnsibleError] = []
        for name in filter(variables.__contains__, spec):
            try:
                values[name] = own[name]
            except KeyError:  # it is omitted
                continue
            except AnsibleError as error:  # an invalid variable may be the cause
                unclear.append(error)
        result.update({"warnings": comments} if comments else {})
        errors = problems(spec, values)
        check = _RULES.get(os.path.basename(variables["role_path"]))
        if check and not errors and not unclear:
            errors = check(values)
        if errors:
            # Without the facts, which would hide the message.
            text = "\n".join(["Variables are not valid, and nothing was changed:", *errors, *comments])
            return {"changed": False, "failed": True, "msg": text}, own
        if unclear:
            raise unclear[0]
        return result, own


def problems(spec: t.Mapping[str, t.Mapping[str, t.Any]], variables: t.Mapping[str, t.Any]) -> list[str]:
    """One line per error. Lists and dictionaries may be text or empty, and an empty number or boolean is unset."""
    unset = {name for name, value in variables.items() if value == "" and spec[name].get("type") in ("int", "bool")}
    variables = {name: value for name, value in variables.items() if name not in unset}
    errors, values = [], dict(variables)
    for name, value in variables.items():
        convert = _CONVERTERS.get(spec[name].get("type", "str"))
        if convert is None:
            continue
        try:
            values[name] = convert(value)
        except ValueError as error:
            del values[name]
            text = str(value)
            shown = text if len(text) <= _SHOWN else text[:_SHOWN] + "…"
            errors.append(f"{name} is {error}" + ("" if _SECRET.search(name) else f": {shown}"))
    return [
        *errors,
        *ArgumentSpecValidator(dict(spec)).validate(values, validate_role_argument_spec=True).error_messages,
    ]


def comment_warnings(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return a warning for each value that seems to end with a comment of an INI inventory.

    This is no error, because a running cluster may already have such a name or password. Values are not shown, because
    they may be secret.

    :param names: the variables of the role.
    :param variables: all variables of the host before evaluation, so that defaults that use a value are not named, too.
    """
    inventory = str(variables.get("inventory_file") or "")
    if not inventory or inventory.endswith((".yml", ".yaml", ".json")):
        return []
    return [
        f"The value of {name} seems to end with a comment. In a [GROUP:vars] section of an INI inventory, Ansible "
        "takes the rest of the line as the value. Move the comment to a line of its own, unless a running cluster "
        "already uses the whole value."
        for name in names
        for value in [variables.get(name)]
        if not is_vaulted(value) and isinstance(value, str) and _TRAILING_COMMENT.fullmatch(value)
    ]


def _to_int(value: t.Any) -> int | None:
    """Convert to an integer. ``None`` stays ``None``.

    :raises ValueError: it is not an integer.
    """
    try:
        return None if value is None else int(check_type_int(value))
    except TypeError as error:
        raise ValueError("not an integer") from error


# Before ansible-core 2.19, its own error for an integer does not contain the value.
_CONVERTERS: dict[str, t.Callable[[t.Any], t.Any]] = {**TYPES, "int": _to_int}


def lacks_facts(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> bool:
    """Whether any of these variables needs missing facts, directly or through other variables.

    A missing fact does not always cause an error: ``default`` may hide it and lead to a different value.
    """
    gathered = variables.get("ansible_facts") or {}
    for template in templates_behind(names, variables):
        for fact in _FACT.findall(template):
            is_available = f"ansible_{fact}" in variables or f"ansible_{fact}" in _NO_FACTS
            if fact not in gathered and not is_available:
                return True
    return False
