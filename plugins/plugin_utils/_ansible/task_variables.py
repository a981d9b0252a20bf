# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate the variables that a host has in a task, lazily and on the controller."""

from __future__ import annotations

import contextlib
import functools
import re
import typing as t

from ansible.errors import AnsibleError
from ansible.template import Templar
from jinja2 import Environment, TemplateSyntaxError, meta

from ...module_utils._core.errors import Refused
from .._desired.deployed_paths import deployed_spellings
from .._desired.errors import make_fatal_error
from .._desired.host_addresses import dns_name
from .._desired.parse import convert_field, variables_of_fields
from .._desired.users import without_secrets
from .._desired.variables import MemberSpec
from .compat import (
    copy_templar,
    enclosing_includes,
    evaluate_condition,
    is_vaulted,
    mark_unsafe,
    play_strategy,
    setting_with_origin,
    task_variables,
)

_WORD = re.compile(r"[A-Za-z_]\w*")


class TaskVariables(t.Mapping[str, t.Any]):
    """A mapping of a host's variables in a task, which templates each variable once, when it is first read.

    ``raw`` has the values before templating. A variable that evaluates to ``omit`` counts as missing.
    """

    def __init__(self, templar: Templar, raw: t.Mapping[str, t.Any], conditions: t.Sequence[t.Any] = ()) -> None:
        """Store the variables without evaluating them.

        :param conditions: the ``when`` conditions around the role, which ``left_out`` evaluates.
        """
        self.raw = raw
        self._values: dict[str, t.Any] = {}
        # Give the templar the evaluated values. Otherwise Ansible evaluates a variable again for each template that
        # uses it.
        self._known = dict(raw)
        self._templar = copy_templar(templar, self._known)
        self._conditions = conditions

    def __getitem__(self, name: str) -> t.Any:
        """Template a variable on its first use, and return the cached value afterwards.

        :raises KeyError: the variable is missing, or evaluates to ``omit``.
        :raises AnsibleError: the variable's template cannot be evaluated.
        """
        if name not in self._values:
            evaluated = evaluate_variable(self._templar, name, self.raw)
            self._values.update(evaluated)
            self._known.update(evaluated)
        return self._values[name]

    def __iter__(self) -> t.Iterator[str]:
        """Iterate over the names of all raw variables, including any that evaluate to ``omit``."""
        return iter(self.raw)

    def __len__(self) -> int:
        return len(self.raw)

    def with_overrides(self, changes: t.Mapping[str, t.Any]) -> TaskVariables:
        """Return a copy with these variables overridden, which evaluates all variables again."""
        return TaskVariables(self._templar, {**self.raw, **changes}, self._conditions)

    @property
    def left_out(self) -> bool:
        """Whether inventory variables alone make a ``when`` condition around the role false for this host.

        Ansible does not evaluate the conditions for a host that is unreachable or in another batch. In a play for all
        hosts, an unreachable web server would otherwise count as a missing member, and block changes to the cluster.
        """
        return any(map(self._is_false, self._conditions))

    def _is_false(self, condition: t.Any) -> bool:
        """Return whether a ``when`` condition is certainly false."""
        with contextlib.suppress(AnsibleError, TemplateSyntaxError):
            needed = _variables_in_template(f"{{{{ 1 if {condition} else '' }}}}")
            if needed <= self.raw.keys() and not any(name.startswith(("ansible_", "__etcd")) for name in needed):
                return not evaluate_condition(self._templar, condition)
        return False


def variables_used_by(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield these names, and the names of the variables that they may use, directly or through other variables.

    ``variables`` has the values before templating, and any word in a template counts as a possible name.
    """
    waiting, seen = list(names), {"groups", "hostvars", "vars"}
    while waiting:
        name = waiting.pop()
        if name not in seen and name in variables:
            seen.add(name)
            yield name
            for template in find_templates(variables[name]):
                waiting += _WORD.findall(str(template))


def templates_used_by(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield the templates that these variables use, directly or through other variables."""
    for name in variables_used_by(names, variables):
        yield from map(str, find_templates(variables[name]))


def find_templates(value: t.Any) -> t.Iterator[str]:
    """Yield all strings with Jinja syntax in a raw value, including in nested lists and dictionaries."""
    if isinstance(value, str):
        if "{{" in value or "{%" in value:
            yield value
    elif isinstance(value, (dict, list, tuple)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from find_templates(item)


def evaluate_spec_fields(
    variables: TaskVariables,
    computed: t.Mapping[str, str],
    unset_version: t.Callable[[t.Mapping[str, t.Any]], str],
    only: t.Container[str] = MemberSpec.__dataclass_fields__,
) -> dict[str, t.Any]:
    """Evaluate and parse a host's variables, and return the values keyed by the fields of ``MemberSpec``.

    Secrets are masked, because the values become part of task results. Variables that are missing or evaluate to
    ``omit`` are left out, and invalid values are returned unconverted.

    :param computed: variable names, by field, that override the usual ``etcd_*`` names.
    :param unset_version: returns the version to use if none is set, given the fields so far. The remaining variables
        are evaluated with that version.
    """
    fields: dict[str, t.Any] = {}
    for field, name in variables_of_fields(computed).items():
        if field not in only or name not in variables.raw:
            continue
        if field == "version" and not variables.get(name):
            variables = variables.with_overrides({name: unset_version(fields)})
        with contextlib.suppress(KeyError):  # the value is ``omit``
            fields[field] = convert_field(field, without_secrets(field, variables[name]))
    server = (variables.raw.get("__etcd_observed") or {}).get("server") or {}
    if fields.get("bootstrap") == "dns" and fields.get("address") == "":
        known = {"etcd_dns_domain": fields.get("dns_domain"), "__etcd_observed": {"server": server}}
        fields["address"] = dns_name(str(fields.get("name")), known)
    return {**fields, **deployed_spellings(fields, server.get("files") or {})}


def evaluate_variable(templar: Templar, name: str, variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Template a variable, and return ``{name: value}``, or an empty dictionary if it evaluates to ``omit``.

    Nested ``omit`` values are removed, and vaulted strings are decrypted.
    """
    evaluated: dict[str, t.Any] = templar.template({name: variables[name]})
    # Before ansible-core 2.19, an omitted value is a string.
    return _remove_omitted(variables["omit"], evaluated) if "omit" in variables else evaluated


def _remove_omitted(omitted: t.Any, value: t.Any) -> t.Any:
    """Recursively remove the ``omitted`` placeholder from lists and dictionaries, and decrypt vaulted strings."""
    if isinstance(value, dict):
        return {key: _remove_omitted(omitted, item) for key, item in value.items() if item != omitted}
    if isinstance(value, list):
        return [_remove_omitted(omitted, item) for item in value if item != omitted]
    # Before ansible-core 2.19, vaulted values inside dictionaries and lists are not strings.
    return mark_unsafe(str(value)) if is_vaulted(value) else value


@functools.cache
def _variables_in_template(template: str) -> frozenset[str]:
    """Parse a template with plain Jinja, and return the names of the variables that it reads directly.

    :raises TemplateSyntaxError: the template is invalid, or uses one of Ansible's filters or tests outside a
        conditional.
    """
    return frozenset(meta.find_undeclared_variables(Environment(autoescape=True).parse(template)))


def require_linear_strategy(task: t.Any) -> None:
    """Check that the play uses a strategy in which hosts wait for each other, such as ``linear``."""
    strategy = play_strategy(task)
    if strategy.rpartition(".")[2] not in ("linear", "debug", "mitogen_linear"):
        configured, origin = setting_with_origin("DEFAULT_STRATEGY")
        case = "everywhere" if configured == strategy and origin != "default" else "play"
        place = origin.replace("env: ", "the environment, ")
        raise make_fatal_error(f"strategy/{case}", Refused, strategy=strategy, place=place)


def make_variables_getter(task: t.Any, templar: Templar, hostvars: t.Any) -> t.Callable[[str], TaskVariables]:
    """Return a caching function that maps a host's name to its ``TaskVariables`` in ``task``.

    ``hostvars`` is not enough: it lacks the variables of the play and the role, which may set the cluster's name.
    """
    conditions = [*task.when, *(condition for include in enclosing_includes(task) for condition in include.when)]

    @functools.cache
    def variables_of(host: str) -> TaskVariables:
        """Return the host's cached ``TaskVariables``, with the ``when`` conditions of the task and its includes."""
        return TaskVariables(templar, task_variables(task, hostvars, host), conditions)

    return variables_of
