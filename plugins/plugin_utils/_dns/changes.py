# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect what the role ``dnsmasq`` changes."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import decode
from .._planner.planned_changes import CODES, PlannedChange, merge_hosts

DNS_PLAN = "__site_dns"  # the registered result of the action dns_plan
# The changes for which a real run may have to install a package, which the modules do not need in check mode.
_CODES_NEEDING_PACKAGES = ("dns-start", "dns-resolver")


def list_dns_changes(
    host: str, results: t.Sequence[t.Mapping[str, t.Any]], closed_port: int, *, check_mode: bool
) -> list[PlannedChange]:
    """Return the changes that the results of the modules report, with the packages and the firewall rule.

    :param closed_port: the port that the role opens in the firewall, or 0.
    """
    hosts = (host,)
    installed = "will be installed" if check_mode else "was installed"  # a real run reports its changes afterwards
    changes = [
        PlannedChange("package-install", f"package {result['missing']}", hosts, installed)
        for result in results
        if result.get("missing")
    ]
    changes += [
        PlannedChange(entry["code"], str(entry["subject"]), hosts, str(entry["description"]))
        for result in results
        for entry in result.get("changes", ())
        if entry["code"] in CODES and entry["code"].startswith("dns-")  # a host reports nothing about clusters
    ]
    if check_mode and any(change.code in _CODES_NEEDING_PACKAGES for change in changes):
        changes.insert(0, PlannedChange("package-install", "packages", hosts, f"{installed} if missing", certain=False))
    if closed_port:
        changes.append(
            PlannedChange("firewall-open", "firewall", hosts, f"opens {closed_port}/udp and {closed_port}/tcp")
        )
    return changes


def decode_changes(result: t.Mapping[str, t.Any] | None) -> list[PlannedChange]:
    """Return the changes in a registered result of ``dns_changes`` or ``dns_plan``, whose task may not have run."""
    return [decode(PlannedChange, entry) for entry in (result or {}).get("changes", ())]


def read_previous_addresses(result: t.Mapping[str, t.Any] | None) -> dict[str, tuple[str, ...]]:
    """Return the previous IP addresses of each name that a recovery has moved, from the result of ``dns_plan``."""
    previous = (result or {}).get("previous_addresses", {})
    return {str(name): tuple(map(str, addresses)) for name, addresses in previous.items()}


def format_dns_changes(changes: t.Iterable[PlannedChange]) -> str:
    """Format the changes like the plan of a cluster, with one line for a change that several hosts have."""
    return "\n".join(["DNS: changes", *(f"  {change}" for change in merge_hosts(changes))])
