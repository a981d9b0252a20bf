# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Complete the options ``-e etcd_remove_members`` and ``-e etcd_replace_members`` in printed advice.

Ansible uses only the last option for a variable, so an incomplete option undoes what the user has asked for. These
functions work on text, because hosts also write such options, and know neither the run's variables nor other advice.
"""

from __future__ import annotations

import dataclasses
import re
import shlex
import typing as t

import yaml

from ...module_utils._core.errors import Problem
from ...module_utils._core.text import format_extra_vars_option

MemberNames = t.Mapping[str, t.Sequence[str]]  # by variable

_SPEC_FIELDS = {"etcd_remove_members": "remove", "etcd_replace_members": "replace"}
_VARIABLES = "|".join(_SPEC_FIELDS)
# The two forms that ``format_extra_vars_option`` writes. Punctuation after the plain form belongs to the sentence.
_OPTION = re.compile(
    rf"-e (?P<variable>{_VARIABLES})=(?P<names>[\w@%+:./,-]+)(?<![.,:])"
    rf"""|-e (?P<quoted>'\{{(?P<quoted_variable>{_VARIABLES}): \[(?:[^'\n]|'"'"')*\]\}}')"""
)
# The subject of these refusals is a given name that the user has to correct.
_WRONG_NAME_CODES = ("host-instead-of-member", "name-ambiguous")
# These refusals choose among the given names themselves: an option keeps one cluster, or is for another inventory.
_OWN_CHOICE_CODES = ("cluster-of-others", "clusters-mixed")


def read_given_names(specs: t.Iterable[t.Mapping[str, t.Any] | None]) -> MemberNames:
    """Return the names that the run was given, from the hosts' specs, which may be missing, incomplete or invalid."""
    given: dict[str, list[str]] = {variable: [] for variable in _SPEC_FIELDS}
    for spec in filter(None, specs):
        for variable, field in _SPEC_FIELDS.items():
            if isinstance(spec.get(field), (list, tuple)):
                given[variable] += map(str, spec[field])
    return given


def read_names(texts: t.Iterable[str]) -> MemberNames:
    """Return the names in all options of the texts."""
    found: dict[str, list[str]] = {}
    for text in texts:
        for variable, names in map(_parse_option, _OPTION.finditer(text)):
            found.setdefault(variable, []).extend(names)
    return found


def add_names(text: str, added: MemberNames) -> str:
    """Return the text with these names in each option for their variable."""

    def complete(option: re.Match[str]) -> str:
        variable, names = _parse_option(option)
        if not names or set(names).issuperset(added.get(variable, ())):
            return option[0]
        return format_extra_vars_option(variable, list(dict.fromkeys([*added[variable], *names])))

    return _OPTION.sub(complete, text)


def add_names_to_problems(problems: t.Sequence[Problem], given: MemberNames) -> tuple[Problem, ...]:
    """Return refusals or findings whose remedies keep the given names, except for the names that are refused."""
    wrong = {problem.subject for problem in problems if problem.code in _WRONG_NAME_CODES}
    kept = {variable: [name for name in names if name not in wrong] for variable, names in given.items()}
    return tuple(
        problem
        if problem.code in _OWN_CHOICE_CODES
        else dataclasses.replace(problem, remedy=add_names(problem.remedy, kept))
        for problem in problems
    )


def advise_on_combining(advice: t.Iterable[str]) -> t.Iterator[str]:
    """Yield how to follow several pieces of advice whose options would override each other.

    The names are not merged, because only the user knows which of these members are gone.
    """
    parsed = [list(map(_parse_option, _OPTION.finditer(text))) for text in advice]
    for variable in _SPEC_FIELDS:
        values_by_text = [{frozenset(names) for own, names in options if own == variable} for options in parsed]
        # Several values in one piece of advice are alternatives, which must not be combined.
        if len({value for values in values_by_text if len(values) == 1 for value in values}) > 1:
            yield (
                f"Ansible uses only the last option for {variable}. To name several members, list them in one option, "
                "separated by commas."
            )


def with_advice_on_combining(text: str) -> str:
    """Append the result of ``advise_on_combining`` to a text that has one line for each piece of advice."""
    return "\n".join([text, *advise_on_combining(text.splitlines())])


def _parse_option(option: re.Match[str]) -> tuple[str, list[str]]:
    """Return the variable and the names of an option. A malformed option, which a host may send, has no names."""
    if option["variable"]:
        return option["variable"], option["names"].split(",")
    variable = option["quoted_variable"]
    try:
        # This loader builds only strings, lists and dictionaries, and ignores the tag !unsafe.
        names = yaml.BaseLoader(shlex.split(option["quoted"])[0]).get_single_data()[variable]
    except (yaml.YAMLError, RecursionError, TypeError, ValueError):
        return variable, []
    return variable, list(map(str, names))
