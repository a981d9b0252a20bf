# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: dns_hosts
short_description: (internal) List the hosts on which the playbooks serve DNS records
version_added: 1.2.0
description:
  - Returns the hosts of the group that the variable C(etcd_dns_group) names, or else of the group C(etcd_dnsmasq).
  - Without either, returns the hosts of the group C(dns), but only if the inventory asks for DNS service, because a
    member or a host of that group has C(etcd_bootstrap=dns), C(dnsmasq_etcd_domains),
    C(dnsmasq_manage_resolv_conf=true) or C(dnsmasq_state=absent). Otherwise, returns only the hosts that still have
    records of this inventory.
  - Ansible provides no host variables before the first play has started. Until then, the lookup returns the whole group
    C(dns), so a task must check the result again.
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Show the DNS hosts
  ansible.builtin.debug:
    msg: "{{ query('quorum.etcd.dns_hosts') }}"
"""

RETURN = r"""
_raw:
  description: The names of the inventory hosts.
  type: list
  elements: str
  sample: [ns1, ns2]
"""

import contextlib
import functools
import typing as t

from ansible.errors import AnsibleUndefinedVariable
from ansible.plugins.lookup import LookupBase

from ..module_utils._core.errors import QuorumError
from ..plugin_utils._ansible.compat import LookupFailed, is_extra_variable, raw_variables
from ..plugin_utils._ansible.dns_group import DEDICATED_GROUP, VARIABLE, choose_group
from ..plugin_utils._dns.selection import select_dns_hosts

if t.TYPE_CHECKING:
    from ansible.parsing.dataloader import DataLoader
    from ansible.template import Templar


class LookupModule(LookupBase):
    """A lookup that returns the DNS hosts of the playbooks."""

    def run(self, terms: t.Sequence[str], variables: t.Mapping[str, t.Any] | None = None, **kwargs: t.Any) -> list[str]:
        """Return the names of the DNS hosts."""
        if terms or kwargs:
            raise LookupFailed("The lookup dns_hosts takes no arguments.")
        variables = variables or {}
        groups, hostvars = variables.get("groups", {}), variables.get("hostvars")
        members = list(groups.get(self._evaluate(variables, "etcd_inventory_group") or "etcd", ()))
        if hostvars is not None:
            current = [variables["inventory_hostname"]] if "inventory_hostname" in variables else members
            self._refuse_inventory_variable(hostvars, [*current, *members[:1]])
        try:
            group = choose_group(groups, self._evaluate(variables, VARIABLE))
            return select_dns_hosts(group, members, variables, functools.partial(self._evaluate, variables))
        except QuorumError as error:
            raise LookupFailed(str(error)) from None

    def _evaluate(self, variables: t.Mapping[str, t.Any], name: str) -> t.Any:
        """Return the value of a variable, or ``None`` if the variable or a variable that it uses is undefined."""
        templar = t.cast("Templar", self._templar)
        with contextlib.suppress(AnsibleUndefinedVariable):
            return templar.template(variables[name]) if name in variables else None
        return None

    def _refuse_inventory_variable(self, hostvars: t.Any, hosts: t.Iterable[str]) -> None:
        """Fail if the inventory sets ``etcd_dns_group``, because the plays would not select that group."""
        is_set = any(VARIABLE in raw_variables(hostvars, host) for host in dict.fromkeys(hosts))
        if is_set and not is_extra_variable(t.cast("DataLoader", self._loader), VARIABLE):
            raise LookupFailed(
                f"{VARIABLE} is set in the inventory, but Ansible selects the hosts of a play without inventory "
                f"variables. Pass it with -e, or replace it with a group {DEDICATED_GROUP} that has the DNS hosts. If "
                "you use your own DNS, leave that group empty."
            )
