# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Saves the time that Ansible needs to evaluate the same variables again for each host, round and situation."""

from __future__ import annotations

import copy
import typing as t
from unittest import mock

from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import task_variables

# A variable that uses one of these words depends on more than the inventory and the role's files.
_UNCACHED_WORDS = ("__etcd_observed", "__etcd_plan", "groups", "hostvars", "lookup", "query", "vars")

_evaluate_variable = task_variables.evaluate_variable
_results: dict[str, dict[str, t.Any]] = {}


def caching_variables() -> t.ContextManager[object]:
    """Return a context in which a variable is only evaluated again if a variable that it uses has changed."""
    return mock.patch.object(task_variables, "evaluate_variable", _evaluate_with_cache)


def _evaluate_with_cache(templar: Templar, name: str, variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    inputs = []
    for used in task_variables.variables_used_by([name], variables):
        inputs.append(f"{used}={variables[used]!r}")
        if any(word in inputs[-1] for word in _UNCACHED_WORDS):
            return _evaluate_variable(templar, name, variables)
    cache_key = "\n".join([name, *inputs])
    if cache_key not in _results:
        _results[cache_key] = _evaluate_variable(templar, name, variables)
    result = _results[cache_key]
    return {key: copy.deepcopy(value) if isinstance(value, (dict, list)) else value for key, value in result.items()}
