# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the cluster-wide variables about which the hosts of a cluster disagree."""

from __future__ import annotations

import typing as t

from ....module_utils._core.model import ValidationError
from ..parse import variables_of_fields
from ..variables import Specs


def check_equal_values(specs: Specs, fields: t.Iterable[str]) -> t.Iterator[ValidationError]:
    """Yield an error for each of these fields whose value differs between the hosts."""
    for field in fields:
        values = {spec.host: getattr(spec, field) for spec in specs}
        if len(_group_hosts_by_value(values)) > 1:
            yield make_disagreement_error(field, values)


def make_disagreement_error(field: str, values: t.Mapping[str, object]) -> ValidationError:
    """Return the error for a field that has different values, given these values by host."""
    differences: list[str] = []
    for value, hosts in _group_hosts_by_value(values):
        shown = repr(value)
        if isinstance(value, dict):  # A misspelled option of a user may contain a password that is not masked.
            shown = "another value" if differences else "one value"
        differences.append(f"{shown} on {', '.join(hosts)}")
    problem = f"must be the same on all members of a cluster: {'; '.join(differences)}."
    remedy = "Set one value for all of them, in the variables of their group."
    if field in ("tls_dir", "restore"):
        remedy += " Each inventory has its own inventory_dir, so write the full path instead."
    return ValidationError(variables_of_fields({})[field], problem, remedy)


def _group_hosts_by_value(values: t.Mapping[str, object]) -> list[tuple[object, list[str]]]:
    """Return each distinct value with its hosts. The values need not be hashable."""
    distinct: list[object] = []
    for value in values.values():
        if value not in distinct:
            distinct.append(value)
    return [(value, [host for host in values if values[host] == value]) for value in distinct]
