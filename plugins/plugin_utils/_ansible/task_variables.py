# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables that a host has in a task, evaluated. Runs on the controller."""

from __future__ import annotations

import contextlib
import functools
import re
import typing as t

from ansible.errors import AnsibleError
from ansible.template import Templar
from jinja2 import Environment, meta

from ...module_utils._core.errors import Refused
from .._desired.errors import fatal
from .._desired.parse import parsed, variables_of_fields
from .._desired.users import without_secrets
from .._desired.variables import MemberSpec
from .compat import (
    as_data,
    copy_templar,
    enclosing_includes,
    evaluate_condition,
    is_vaulted,
    play_strategy,
    setting_with_origin,
    task_variables,
)

_WORD = re.compile(r"[A-Za-z_]\w*")
# With these, a template may read variables that it does not name, or have another value each time. ``hostvars`` is not
# among them, because it does not show the changes that an action makes to the variables of its task.
_UNSTEADY = frozenset({"vars", "varnames", "lookup", "query", "q", "now", "random", "shuffle"})
# The beginning of a call of a lookup that reads no variables, and that gives the same result for the same arguments.
_SELF_CONTAINED_LOOKUP = re.compile(
    r"""\b(?:lookup|query|q)\(\s*(['"])(?:ansible\.builtin\.)?(?:env|file|unvault)\1\s*,"""
)


class TaskVariables(t.Mapping[str, t.Any]):
    """The variables of a host in a task. Each is evaluated once, when it is read; ``raw`` has them as they were set.

    An omitted variable counts as missing.
    """

    def __init__(
        self,
        templar: Templar,
        raw: t.Mapping[str, t.Any],
        conditions: t.Sequence[t.Any] = (),
        values: t.Mapping[str, t.Any] | None = None,
    ) -> None:
        self.raw = raw
        self._values = dict(values or {})
        # Otherwise Ansible evaluates a variable again for each one that uses it.
        self._known = {**raw, **self._values}
        self._templar = copy_templar(templar, self._known)
        self._conditions = conditions

    def __getitem__(self, name: str) -> t.Any:
        if name not in self._values:
            evaluated = value_of(self._templar, name, self.raw)
            self._values.update(evaluated)
            self._known.update(evaluated)
        return self._values[name]

    def __iter__(self) -> t.Iterator[str]:
        return iter(self.raw)

    def __len__(self) -> int:
        return len(self.raw)

    def changed(self, changes: t.Mapping[str, t.Any]) -> TaskVariables:
        """Return the variables with these changes. Only a variable that may depend on a change is evaluated again."""
        raw = {**self.raw, **changes}
        reasons = _UNSTEADY.union(changes)
        kept = {name: value for name, value in self._values.items() if not _reads(name, raw, reasons)}
        return TaskVariables(self._templar, raw, self._conditions, kept)

    @property
    def left_out(self) -> bool:
        """Whether a condition around the role is false because of the inventory, whatever happens in a run."""
        return any(map(self._is_false, self._conditions))

    def _is_false(self, condition: t.Any) -> bool:
        needed = _needed_by(f"{{{{ 1 if {condition} else '' }}}}")
        if needed <= self.raw.keys() and not any(name.startswith(("ansible_", "__etcd")) for name in needed):
            with contextlib.suppress(AnsibleError):
                return not evaluate_condition(self._templar, condition)
        return False


def _reads(name: str, variables: t.Mapping[str, t.Any], reasons: t.AbstractSet[str]) -> bool:
    """Whether a variable is, or may read, one of these, also by way of others."""
    return name in reasons or any(
        not reasons.isdisjoint(words_of(template)) for template in templates_behind([name], variables)
    )


def variables_behind(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield these names, and the names of the variables that they may use, directly or through other variables."""
    waiting, seen = list(names), {"groups", "hostvars", "vars"}
    while waiting:
        name = waiting.pop()
        if name not in seen and name in variables:
            seen.add(name)
            yield name
            for template in templates_in(variables[name]):
                waiting += words_of(str(template))


def templates_behind(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield the templates that these variables use, directly or through other variables."""
    for name in variables_behind(names, variables):
        yield from map(str, templates_in(variables[name]))


@functools.lru_cache(maxsize=None)
def words_of(template: str) -> tuple[str, ...]:
    """Return the words of a template, which include the names of its variables. Self-contained lookups are skipped."""
    return tuple(dict.fromkeys(_WORD.findall(_SELF_CONTAINED_LOOKUP.sub("", template))))


def templates_in(value: t.Any) -> t.Iterator[str]:
    """The templates in a variable as it was set."""
    if isinstance(value, str):
        if "{{" in value or "{%" in value:
            yield value
    elif isinstance(value, (dict, list, tuple)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from templates_in(item)


def spec_of(
    variables: TaskVariables,
    computed: t.Mapping[str, str],
    unset_version: t.Callable[[t.Mapping[str, t.Any]], str],
    only: t.Container[str] = MemberSpec.__dataclass_fields__,
) -> dict[str, t.Any]:
    """The parsed values of a host's variables, by the fields of ``MemberSpec``.

    ``computed`` are the names of variables that are not called as their fields. Secrets are masked, since results
    contain it.

    If the version is not set, ``unset_version`` gets the fields so far and returns it; the remaining variables are
    evaluated with it.
    """
    fields: dict[str, t.Any] = {}
    for field, name in variables_of_fields(computed).items():
        if field not in only or name not in variables.raw:
            continue
        if field == "version" and not variables.get(name):
            variables = variables.changed({name: unset_version(fields)})
        with contextlib.suppress(KeyError):  # it is omitted
            fields[field] = parsed(field, without_secrets(field, variables[name]))
    return fields


def value_of(templar: Templar, name: str, variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """The value of a variable, by its name; empty if it is omitted."""
    evaluated: dict[str, t.Any] = templar.template({name: variables[name]})
    # Before ansible-core 2.19, an omitted value is a string.
    return _without(variables["omit"], evaluated) if "omit" in variables else evaluated


def _without(omitted: t.Any, value: t.Any) -> t.Any:
    if isinstance(value, dict):
        return {key: _without(omitted, item) for key, item in value.items() if item != omitted}
    if isinstance(value, list):
        return [_without(omitted, item) for item in value if item != omitted]
    # Before ansible-core 2.19, values from a vault in dictionaries and lists are no text.
    return as_data(str(value)) if is_vaulted(value) else value


@functools.lru_cache(maxsize=None)
def _needed_by(template: str) -> frozenset[str]:
    """The names of the variables that a template reads."""
    return frozenset(meta.find_undeclared_variables(Environment(autoescape=True).parse(template)))


def refuse_free(task: t.Any) -> None:
    """:raises Refused: with the play's strategy, hosts do not wait for each other."""
    strategy = play_strategy(task)
    if strategy.rpartition(".")[2] not in ("linear", "debug", "mitogen_linear"):
        configured, origin = setting_with_origin("DEFAULT_STRATEGY")
        case = "everywhere" if configured == strategy and origin != "default" else "play"
        place = origin.replace("env: ", "the environment, ")
        raise fatal(f"strategy/{case}", Refused, strategy=strategy, place=place)


def variables_in(task: t.Any, templar: Templar, hostvars: t.Any) -> t.Callable[[str], TaskVariables]:
    """Returns a function for the variables that any host has in ``task``.

    ``hostvars`` lacks those of the play and of the role, which may well set the name of the cluster.
    """
    conditions = [*task.when, *(condition for include in enclosing_includes(task) for condition in include.when)]

    @functools.lru_cache(maxsize=None)
    def variables_of(host: str) -> TaskVariables:
        return TaskVariables(templar, task_variables(task, hostvars, host), conditions)

    return variables_of
