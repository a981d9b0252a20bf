# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the variables that are set, but belong to another bootstrap method than the cluster's method."""

from __future__ import annotations

import dataclasses
import typing as t

from ..field_marks import OnlyFor
from ..spec_fields import cluster_values, marks_of_type
from ..variables import MemberSpec

_METHOD_BY_FIELD = {field: mark.bootstrap for field, mark in marks_of_type(OnlyFor).items()}
_DEFAULTS = {field.name: field.default for field in dataclasses.fields(MemberSpec)}


def note_ignored_variables(specs: t.Sequence[MemberSpec]) -> t.Iterator[str]:
    """Yield a note that names the variables which the cluster's bootstrap method ignores, if there are any."""
    names = list(dict.fromkeys(name for spec in specs for name in _find_ignored_variables(spec)))
    if names:
        consequence = ", so every host is a member" if "etcd_discovery_size" in names else ""
        yield f"etcd_bootstrap is {cluster_values(specs).bootstrap}, which ignores {', '.join(names)}{consequence}"


def _find_ignored_variables(spec: MemberSpec) -> t.Iterator[str]:
    """Yield the names of a host's variables that have a value, although its bootstrap method does not use them."""
    if spec.host in spec.discovery_hosts:
        # The discovery service is always static, and often inherits the variables of the clusters that it serves.
        return
    if spec.discovery_hosts:
        # The endpoints have a default in this case.
        spec = dataclasses.replace(spec, discovery_endpoints=())
    for field, method in _METHOD_BY_FIELD.items():
        if method != spec.bootstrap and getattr(spec, field) not in ("", _DEFAULTS[field]):
            yield f"etcd_{field}"
    if spec.has_ignored_token:
        yield "etcd_bootstrap_token" if spec.bootstrap == "discovery" else "etcd_discovery_token"
