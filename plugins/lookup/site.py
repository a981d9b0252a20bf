# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: site
short_description: (internal) Select the plays and the hosts of the playbook site
version_added: 1.3.0
description:
  - Answers the questions that the playbook C(quorum.etcd.site) has about the inventory. The answers depend on the
    groups, and on the extra variables C(etcd_inventory_group) and C(etcd_dns_group).
  - The lookup is part of that playbook, and is not meant to be used without it.
options:
  _terms:
    description:
      - The question.
      - V(scope) returns V(discovery) if the run is limited to the discovery service. Otherwise, it returns
        V(clusters), V(clusters_with_dns), V(clusters_with_discovery) or V(all), depending on the groups for services.
      - V(clusters_group) returns the name of the group on which the play for the clusters runs.
      - V(planned_hosts) returns the hosts that belong to these clusters, even if the run does not change them.
      - V(unplanned_hosts) returns all other hosts that run etcd.
      - V(discovery_hosts) returns the hosts of the self-hosted discovery service.
      - V(members_if_discovery) returns the hosts of the group C(etcd) if the run manages them after that service.
      - V(dns_hosts) returns the hosts that serve DNS records, like P(quorum.etcd.dns_hosts#lookup).
      - V(members_if_dns) returns the hosts of the group C(etcd) if any host serves DNS records.
      - V(cleanup_hosts) returns the hosts of V(members_if_dns) and V(dns_hosts), unless the play for the clusters has
        left nothing to clean up.
      - V(recovery_suffix) returns V(_with_dns) if a restore or a failover needs the plays for DNS, or an empty string.
    type: list
    elements: str
    required: true
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Run a play on the hosts of the discovery service
  hosts: "{{ query('quorum.etcd.site', 'discovery_hosts') }}"
"""

RETURN = r"""
_raw:
  description: The names of the hosts, or the name of the scope or the group.
  type: list
  elements: str
  sample: [etcd1, etcd2, etcd3]
"""

import contextlib
import typing as t

from ansible.errors import AnsibleUndefinedVariable
from ansible.plugins.lookup import LookupBase

from ..plugin_utils._ansible.compat import LookupFailed, command_line_option
from ..plugin_utils._inputs.required_group import require_hosts
from ..plugin_utils._inputs.site_hosts import DISCOVERY_GROUP, MEMBERS_GROUP, Site
from .dns_hosts import LookupModule as DnsHostsLookup

if t.TYPE_CHECKING:
    from ansible.template import Templar


class LookupModule(LookupBase):
    """A lookup that selects the plays and the hosts of the playbook ``site``."""

    def run(self, terms: t.Sequence[str], variables: t.Mapping[str, t.Any] | None = None, **kwargs: t.Any) -> list[str]:
        """Return the answer to the question in ``terms``."""
        variables = variables or {}
        site = Site(
            groups=variables.get("groups", {}),
            selected_group=self._evaluate(variables, "etcd_inventory_group") or MEMBERS_GROUP,
            dns_group=self._evaluate(variables, "etcd_dns_group"),
            runs_first=list(command_line_option("args") or ()) == ["quorum.etcd.site"],
        )

        def require(group: str) -> str:
            require_hosts(site.groups, group, site.service_groups, variables.get("ansible_inventory_sources") or ())
            return group

        def discovery_hosts() -> list[str]:
            # Without plays for DNS, this is the first question, so a mistaken inventory must fail here.
            if site.selected_group == DISCOVERY_GROUP or site.manages_services:
                require(site.selected_group)
            return site.discovery_hosts

        def dns_hosts() -> list[str]:
            return DnsHostsLookup(loader=self._loader, templar=self._templar).run((), variables)

        def members_if_dns() -> list[str]:
            # The first play asks this question, so that a mistaken inventory fails before any service is changed.
            require(MEMBERS_GROUP)
            return site.members if dns_hosts() else []

        def cleanup_hosts() -> list[str]:
            from ..plugin_utils._reports.summary.dns import has_final_summary  # imported late: for runs with DNS

            if "hostvars" in variables and has_final_summary(site.members, variables["hostvars"]):
                return []
            return [*members_if_dns(), *dns_hosts()]

        questions: dict[str, t.Callable[[], list[str]]] = {
            "scope": lambda: [site.scope],
            "clusters_group": lambda: [require(site.selected_group)],
            "planned_hosts": lambda: site.planned_hosts,
            "unplanned_hosts": lambda: site.unplanned_hosts,
            "discovery_hosts": discovery_hosts,
            "members_if_discovery": lambda: site.members if site.discovery_hosts and site.manages_services else [],
            "dns_hosts": dns_hosts,
            "members_if_dns": members_if_dns,
            "cleanup_hosts": cleanup_hosts,
            "recovery_suffix": lambda: ["_with_dns" if site.may_serve_dns else ""],
        }
        if kwargs or len(terms) != 1 or str(terms[0]) not in questions:
            raise LookupFailed(f"The lookup site takes one of these terms: {', '.join(questions)}.")
        return questions[str(terms[0])]()

    def _evaluate(self, variables: t.Mapping[str, t.Any], name: str) -> str | None:
        """Return the value of a variable as text, or ``None`` if the variable is undefined or null."""
        value = None
        with contextlib.suppress(AnsibleUndefinedVariable):
            value = t.cast("Templar", self._templar).template(variables.get(name))
        return None if value is None else str(value)
