# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the retained names that a run copies from one DNS host to the others. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

from ...module_utils._core.address import parse_ip
from ...module_utils._dns.names.usage import RetainedName

Domains = t.Sequence[t.Mapping[str, t.Any]]

_CONFIG_VALUE = re.compile(r"[A-Za-z0-9_.:-]+")


def choose_shared_names(
    reported: t.Iterable[RetainedName], domains: Domains, used_names: t.Container[str]
) -> tuple[RetainedName, ...]:
    """Return the first report of each name that members use.

    A compromised DNS host must not make the other DNS hosts serve arbitrary names or configuration lines.
    """
    shared: dict[str, RetainedName] = {}
    for retained in reported:
        if retained.name in used_names and _is_well_formed(retained) and _fits_inventory(retained, domains):
            shared.setdefault(retained.name, retained)
    return tuple(shared.values())


def list_desired_addresses(domains: Domains) -> dict[str, t.Sequence[str]]:
    """Return the addresses that the inventory gives each member's name."""
    return {server["name"]: server["addresses"] for domain in domains for server in domain["servers"]}


def _is_well_formed(retained: RetainedName) -> bool:
    """Return whether the values of a report can be written to the configuration of dnsmasq."""
    values = (retained.name, retained.service, *retained.addresses)
    return all(map(_CONFIG_VALUE.fullmatch, values)) and all(map(parse_ip, retained.addresses))


def _fits_inventory(retained: RetainedName, domains: Domains) -> bool:
    """Return whether a name is in a cluster's domain, or is a member's name in a previous domain."""
    return any(retained.name.endswith(f".{domain['domain']}") for domain in domains) or any(
        name.partition(".")[0] == retained.name.partition(".")[0] and set(addresses) == set(retained.addresses)
        for name, addresses in list_desired_addresses(domains).items()
    )
