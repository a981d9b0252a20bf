# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide on which hosts the playbooks serve DNS records.

Many inventories have a group ``dns`` for nameservers that have nothing to do with etcd. The playbooks therefore use
that group only if the inventory asks for DNS service, or if its hosts still have records from an earlier run.
"""

from __future__ import annotations

import os
import typing as t
import urllib.parse

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.errors import InvalidInput
from .._desired.parse import is_off
from .inventory_dir import HIDDEN

VARIABLE = "etcd_dns_group"
DEDICATED_GROUP = "etcd_dnsmasq"
_COMMON_GROUP = "dns"

# The variables with which a host asks for DNS service, each with a test of its value. Other variables of the role
# dnsmasq are no evidence, because other roles for dnsmasq use the same names.
REQUESTS: dict[str, t.Callable[[t.Any], bool]] = {
    "etcd_bootstrap": lambda value: str(value) == "dns",
    "dnsmasq_etcd_domains": bool,
    "dnsmasq_manage_resolv_conf": lambda value: bool(boolean(value, strict=False)),
    "dnsmasq_state": lambda value: str(value) == "absent",
}


class DnsGroup(t.NamedTuple):
    """The hosts that may serve DNS records. ``is_explicit`` is whether the user has chosen them for that purpose."""

    hosts: tuple[str, ...]
    is_explicit: bool


def choose_group(groups: t.Mapping[str, t.Sequence[str]], name: object) -> DnsGroup:
    """Return the group ``name``, or else the group ``etcd_dnsmasq``, or else the group ``dns``.

    :param name: the value of ``etcd_dns_group``, or ``None`` if that is not set. A value that means "off" selects no
        hosts.
    """
    if name is None:
        is_explicit = DEDICATED_GROUP in groups
        return DnsGroup(tuple(groups.get(DEDICATED_GROUP if is_explicit else _COMMON_GROUP, ())), is_explicit)
    if is_off(name):
        return DnsGroup((), is_explicit=True)
    if str(name) not in groups:
        raise InvalidInput(f"{VARIABLE} is {name}, but the inventory has no such group.")
    return DnsGroup(tuple(groups[str(name)]), is_explicit=True)


def asks_for_dns(variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether the evaluated variables of a host ask for DNS service."""
    return any(name in variables and is_request(variables[name]) for name, is_request in REQUESTS.items())


def marker_path(variables: t.Mapping[str, t.Any], host: str) -> str:
    """Return the file on the controller that says that a host has DNS records of this run's first inventory.

    The result is empty if the run has no inventory file or directory.
    """
    inventory = next(filter(os.path.exists, map(str, variables.get("ansible_inventory_sources") or ())), "")
    if not inventory:
        return ""
    inventory = os.path.abspath(inventory)
    directory, name = (inventory, "") if os.path.isdir(inventory) else os.path.split(inventory)
    return os.path.join(directory, HIDDEN, "dns", name, f"{urllib.parse.quote(host, safe='')}.served")
