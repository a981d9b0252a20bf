# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which plays ``quorum.etcd.site`` has, and on which hosts each play runs."""

from __future__ import annotations

import dataclasses
import typing as t

MEMBERS_GROUP = "etcd"
DISCOVERY_GROUP = "etcd_discovery"
_DNS_GROUPS = ("dns", "etcd_dnsmasq")
_SERVICE_GROUPS = (*_DNS_GROUPS, DISCOVERY_GROUP)


@dataclasses.dataclass(frozen=True)
class Site:
    """The groups of an inventory, and the user's selection from these groups.

    :ivar selected_group: the value of ``etcd_inventory_group``, or its default.
    :ivar dns_group: the value of ``etcd_dns_group``, or ``None`` if that variable is not set.
    :ivar runs_first: whether it is certain that no other play runs before the playbook.
    """

    groups: t.Mapping[str, t.Sequence[str]]
    selected_group: str = MEMBERS_GROUP
    dns_group: str | None = None
    runs_first: bool = False

    @property
    def scope(self) -> str:
        """Return the name of the private playbook that has the plays that the run needs."""
        if self.selected_group == DISCOVERY_GROUP:
            return "discovery"
        if self.manages_services and not self.runs_first:
            return "all"  # an earlier play may add the group of the other service
        if self.may_serve_dns:
            return "all" if self.may_serve_discovery else "clusters_with_dns"
        return "clusters_with_discovery" if self.may_serve_discovery else "clusters"

    @property
    def may_serve_dns(self) -> bool:
        """Return whether the run may have DNS hosts for the selected clusters."""
        has_group = self.dns_group is not None or any(map(self._may_have_group, _DNS_GROUPS))
        return self.selected_group == MEMBERS_GROUP and has_group

    @property
    def may_serve_discovery(self) -> bool:
        """Return whether the run may have a discovery service for the selected clusters."""
        return self.selected_group == MEMBERS_GROUP and self._may_have_group(DISCOVERY_GROUP)

    @property
    def manages_services(self) -> bool:
        """Return whether the run has plays for a service before the play for the clusters."""
        return self.may_serve_dns or self.may_serve_discovery

    @property
    def service_groups(self) -> list[str]:
        """Return the groups on whose hosts the run may have work, even if the inventory has no members."""
        return [*_SERVICE_GROUPS, self.dns_group or ""] if self.manages_services else []

    @property
    def members(self) -> list[str]:
        """Return the hosts of the group ``etcd``."""
        return list(self.groups.get(MEMBERS_GROUP, ()))

    @property
    def discovery_hosts(self) -> list[str]:
        """Return the hosts of the self-hosted discovery service."""
        return list(self.groups.get(DISCOVERY_GROUP, ()))

    @property
    def planned_hosts(self) -> list[str]:
        """Return the hosts whose members the plans of the selected clusters must know.

        A group that overlaps the group ``etcd`` may be only a part of a cluster, so it is treated like ``--limit``.
        """
        selected = self.groups.get(self.selected_group, ())
        if set(selected).isdisjoint(self.members):
            return list(selected)
        return list(dict.fromkeys([*self.members, *selected]))

    @property
    def unplanned_hosts(self) -> list[str]:
        """Return the other hosts that run etcd, whose servers must not conflict with the planned servers."""
        planned = set(self.planned_hosts)
        return [*self.discovery_hosts, *(host for host in self.members if host not in planned)]

    def _may_have_group(self, group: str) -> bool:
        """Return whether a group exists. Without the group ``etcd``, an earlier play may still add all groups."""
        return group in self.groups or MEMBERS_GROUP not in self.groups
