# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Select the fields of ``MemberSpec`` by their marks, and read the values that apply to a whole cluster."""

from __future__ import annotations

import types
import typing as t

from .field_marks import Consent, Scope
from .variables import MemberSpec, Specs

Mark = t.TypeVar("Mark")

_MARKS_BY_FIELD: dict[str, tuple[object, ...]] = {
    field: getattr(annotation, "__metadata__", ())
    for field, annotation in t.get_type_hints(MemberSpec, include_extras=True).items()
}


def fields_with(*marks: object) -> tuple[str, ...]:
    """Return the names of the fields that have any of these marks, in the order of their declaration."""
    return tuple(field for field, declared in _MARKS_BY_FIELD.items() if any(mark in declared for mark in marks))


def marks_of_type(kind: type[Mark]) -> dict[str, Mark]:
    """Return the marks of a type, by the name of their field."""
    return {field: mark for field, declared in _MARKS_BY_FIELD.items() for mark in declared if isinstance(mark, kind)}


_CLUSTER_WIDE_FIELDS = fields_with(*Scope)
_CONSENT_FIELDS = fields_with(*Consent)


def cluster_values(specs: Specs) -> MemberSpec:
    """Return the cluster-wide fields of a cluster's specs. Reading any other attribute raises ``AttributeError``.

    A boolean consent is only true if it is true for all hosts. Other values come from the first host, so that a
    disagreement cannot block an operation that it does not concern. The validation refuses the disagreements that do.
    """
    values = {field: getattr(specs[0], field) for field in _CLUSTER_WIDE_FIELDS}
    for field in _CONSENT_FIELDS:
        if values[field] is True:
            values[field] = all(getattr(spec, field) for spec in specs)
    return t.cast("MemberSpec", types.SimpleNamespace(**values))


def is_discovery_service(specs: Specs) -> bool:
    """Return whether these are the members of the discovery service."""
    return all(spec.host in spec.discovery_hosts for spec in specs)
