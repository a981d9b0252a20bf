# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate a role's variables on the controller."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.validation import check_type_int

from ...module_utils._core.errors import InvalidInput
from .._desired.literal_paths import dnsmasq_errors
from .._desired.parse import TYPES
from .._desired.proxy import proxy_errors
from .._desired.quantities import advise_on_number, unit_of_variable
from .._desired.releases.etcd_releases import DEFAULT_VERSION
from .._desired.validation.misspellings import find_misspellings
from .action import Action, Result
from .argument_specs import list_role_variables, read_main_options
from .compat import is_vaulted
from .facts import advise_on_facts_of_other_hosts, read_gathering
from .selected_group import selection_error
from .task_variables import TaskVariables, variables_used_by

VERSION = "etcd_version"

_MAX_SHOWN_CHARACTERS = 60
# Additional checks, by role. The variables of the role etcd are checked by the planner.
_CHECKS_BY_ROLE = {"dnsmasq": dnsmasq_errors, "proxy": proxy_errors}
# The variables that only the playbooks read.
_PLAYBOOK_VARIABLES = ("etcd_inventory_group", "etcd_dns_group")
# Variables whose values are never shown. no_log is not an option, because with it, Ansible before 2.19 rejects
# dictionaries with encrypted values.
_SECRET = re.compile(r"_(users|restic|authorities|release_sources)\Z")
_TRAILING_COMMENT = re.compile(r".*[ \t][#;].*")


class ValidatingAction(Action):
    """An action that replaces Ansible's validation of role arguments, which fails if facts were not gathered."""

    def variables_of(self, variables: Result) -> TaskVariables:
        """Return the task's variables for lazy evaluation, with an empty ``etcd_version`` set to the newest release.

        The version needs a value because other variables may compare it.
        """
        own = TaskVariables(self._templar, variables)
        with contextlib.suppress(AnsibleError):  # the error is reported later, with those of the other variables
            if VERSION in variables and not own.get(VERSION):
                return own.with_overrides({VERSION: DEFAULT_VERSION})
        return own

    def validate(
        self, variables: Result, only: t.Iterable[str] | None = None, *, warns: bool = True
    ) -> tuple[Result, TaskVariables]:
        """Validate the role's variables, for which the task ``needed_facts`` has gathered the facts.

        :param only: limits the validation to these variables and to the variables that they use. ``None`` validates all
            variables.
        :param warns: whether to look for misspelled names, and for comments in values.
        :returns: the task result, which is failed if there are errors, and the host's variables.
        :raises AnsibleConnectionFailure: the host was unreachable when its facts were to be gathered.
        :raises AnsibleError: a variable cannot be evaluated, and no other variable is invalid.
        """
        own, gathering = self.variables_of(variables), read_gathering(variables)
        if "connection_error" in gathering:
            raise AnsibleConnectionFailure(gathering["connection_error"])
        if "failure" in gathering:
            return dict(gathering["failure"]), own
        spec = read_main_options(str(variables["role_path"]))
        warnings = [*spelling_warnings(spec, variables), *comment_warnings(spec, variables)] if warns else []
        if only is not None:
            needed = set(variables_used_by(only, variables))
            spec = {name: option for name, option in spec.items() if name in needed}
        result: dict[str, t.Any] = {"changed": False}
        values: dict[str, t.Any] = {}
        unclear: dict[str, AnsibleError] = {}
        for name in filter(variables.__contains__, spec):
            try:
                values[name] = own[name]
            except KeyError:  # the value is ``omit``
                continue
            except AnsibleError as error:  # an invalid variable may be the cause
                unclear[name] = error
        result.update({"warnings": warnings} if warnings else {})
        errors = find_argument_errors(spec, values)
        check = _CHECKS_BY_ROLE.get(os.path.basename(variables["role_path"]))
        if check and not errors and not unclear:
            errors = check(values)
        if not errors and not unclear:
            errors = list(filter(None, [selection_error(own)]))
        if errors:
            text = "\n".join(["Variables are not valid, and nothing was changed:", *errors, *warnings])
            return {"changed": False, "failed": True, "msg": text}, own
        if unclear:
            raise _explain_evaluation_error(*next(iter(unclear.items())), variables)
        return result, own


def _explain_evaluation_error(name: str, error: AnsibleError, variables: Result) -> Exception:
    """Return the error for a variable that cannot be evaluated, with a remedy if facts may be missing."""
    remedy = advise_on_facts_of_other_hosts(name, variables)
    return InvalidInput(f"{name} cannot be evaluated: {str(error).rstrip('.')}.", remedy=remedy) if remedy else error


def find_argument_errors(spec: t.Mapping[str, t.Mapping[str, t.Any]], variables: t.Mapping[str, t.Any]) -> list[str]:
    """Validate variables against a role's argument spec, and return a message for each error.

    Unlike in Ansible, a list or a dictionary may be given as a string or be empty, and an empty string for a number or
    a boolean counts as unset.

    :param spec: the ``options`` of the argument spec, by variable name.
    :param variables: the evaluated values by variable name. Each name must be in ``spec``.
    """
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
            shown = text if len(text) <= _MAX_SHOWN_CHARACTERS else text[:_MAX_SHOWN_CHARACTERS] + "…"
            message = f"{name} is {error}" + ("" if _SECRET.search(name) else f": {shown}")
            unit = unit_of_variable(name) if convert is _to_int else None
            errors.append(f"{message}. {advise_on_number(text, unit)}" if unit else message)
    return [
        *errors,
        *ArgumentSpecValidator(dict(spec)).validate(values, validate_role_argument_spec=True).error_messages,
    ]


def spelling_warnings(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return a warning for each variable whose name is almost the name of one of the collection's variables.

    The variables of the role dnsmasq always count, because a mistake in them can keep that role from running. A
    variable that the collection's variables use in their templates is not a mistake.

    :param names: the variables of the role.
    :param variables: all variables of the host before templating.
    """
    known = {*names, *_PLAYBOOK_VARIABLES, *list_role_variables("dnsmasq")}
    misspelled = find_misspellings(map(str, variables), known)
    used = set(variables_used_by(known, variables)) if misspelled else set()
    return [
        f"{name} is not a variable of quorum.etcd, and is ignored. Did you mean {' or '.join(right)}?"
        for name, right in misspelled.items()
        if name not in used
    ]


def comment_warnings(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return a warning for each string variable whose value seems to end with a comment from an INI inventory.

    This is not an error, because a running cluster may already have such a name or password. The values are not shown,
    because they may be secret.

    :param names: the variables of the role.
    :param variables: all variables of the host before templating, so that defaults that use such a value are not
        reported too.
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
    """Convert a value to an integer, and leave ``None`` unchanged.

    :raises ValueError: the value is not an integer.
    """
    try:
        return None if value is None else int(check_type_int(value))
    except TypeError as error:
        raise ValueError("not an integer") from error


# Integers are converted here because, before 2.19, ansible-core's own error does not show the value.
_CONVERTERS: dict[str, t.Callable[[t.Any], t.Any]] = {**TYPES, "int": _to_int}
