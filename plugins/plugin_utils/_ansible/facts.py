# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether a role's variables need facts, and explain why facts are missing."""

from __future__ import annotations

import os
import re
import typing as t

from .._planner.titles import name_hosts
from .compat import connection_variable_names, raw_variables
from .task_variables import templates_used_by

_FACT = re.compile(r"\bansible_(?:facts\W{1,3})?(\w*)")
# Variables of the connection and the command line. They look like facts, but gathering facts does not define them.
_NO_FACTS = connection_variable_names() | {"ansible_inventory_sources"}


def lacks_facts(names: t.Iterable[str], variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether a variable in ``names`` uses a fact that is missing, directly or through other variables.

    The templates are searched instead of evaluated, because ``default`` may hide a missing fact and give a different
    value.

    :param variables: all variables of the host before templating.
    """
    gathered = variables.get("ansible_facts") or {}
    for template in templates_used_by(names, variables):
        for fact in _FACT.findall(template):
            is_available = f"ansible_{fact}" in variables or f"ansible_{fact}" in _NO_FACTS
            if fact not in gathered and not is_available:
                return True
    return False


def read_gathering(variables: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
    """Return the result of ``needed_facts`` that the task's role has registered, which is empty before that task."""
    return variables.get(f"__{os.path.basename(variables['role_path'])}_facts") or {}


def advise_on_facts_of_other_hosts(name: str, variables: t.Mapping[str, t.Any]) -> str:
    """Return the remedy for a variable that cannot be evaluated, if the variable may read facts that other hosts lack.

    :param variables: all variables of the host before templating.
    """
    text = " ".join(templates_used_by([name], variables))
    if "hostvars" not in text or all(f"ansible_{fact}" in _NO_FACTS for fact in _FACT.findall(text)):
        return ""
    hosts = map(str, variables.get("groups", {}).get("all", ()))
    lacking = [host for host in hosts if not _has_facts(raw_variables(variables["hostvars"], host))]
    if not lacking:
        return ""
    return (
        f"This run has no facts of {name_hosts(lacking)}. It only gathers facts on its reachable hosts whose own "
        f"variables use facts. If {name} needs the missing facts, skip such hosts in the template, give the value "
        "without facts, or gather the facts in an earlier play or into a fact cache."
    )


def _has_facts(host_variables: t.Mapping[str, t.Any]) -> bool:
    return "module_setup" in (host_variables.get("ansible_facts") or {})
