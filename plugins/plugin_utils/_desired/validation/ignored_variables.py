# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the variables that are set, but belong to another bootstrap method than the cluster's method."""

from __future__ import annotations

import dataclasses
import typing as t

from ..variables import MemberSpec

_FIELDS_BY_METHOD = {
    "discovery": (
        "discovery_protocol",
        "discovery_endpoints",
        "discovery_size",
        "discovery_user",
        "discovery_ca_path",
        "discovery_client_cert",
        "discovery_client_key",
        "proxy_kind",
    ),
    "dns": ("dns_domain", "dns_service_name", "dns_addresses", "dns_timeout"),
}
_DEFAULTS = {field.name: field.default for field in dataclasses.fields(MemberSpec)}


def note_ignored_variables(specs: t.Sequence[MemberSpec]) -> t.Iterator[str]:
    """Yield a note that names the variables which the cluster's bootstrap method ignores, if there are any."""
    names = list(dict.fromkeys(name for spec in specs for name in _find_ignored_variables(spec)))
    if names:
        consequence = ", so every host is a member" if "etcd_discovery_size" in names else ""
        yield f"etcd_bootstrap is {specs[0].bootstrap}, which ignores {', '.join(names)}{consequence}"


def _find_ignored_variables(spec: MemberSpec) -> t.Iterator[str]:
    """Yield the names of a host's variables that have a value, although its bootstrap method does not use them."""
    if spec.host in spec.discovery_hosts:
        # The discovery service is always static, and often inherits the variables of the clusters that it serves.
        return
    if spec.discovery_hosts:
        # The endpoints have a default in this case.
        spec = dataclasses.replace(spec, discovery_endpoints=())
    for method, fields in _FIELDS_BY_METHOD.items():
        if method != spec.bootstrap:
            yield from (f"etcd_{field}" for field in fields if getattr(spec, field) not in ("", _DEFAULTS[field]))
    if spec.has_ignored_token:
        yield "etcd_bootstrap_token" if spec.bootstrap == "discovery" else "etcd_discovery_token"
