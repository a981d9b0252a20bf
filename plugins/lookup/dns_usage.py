# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: dns_usage
short_description: (internal) Describe which DNS names and nameservers the etcd members use
version_added: 1.3.0
description:
  - Returns a value for the option C(usage) of the modules M(quorum.etcd.dnsmasq) and M(quorum.etcd.resolv_conf), with
    which they keep the records and settings that members still need.
  - The names come from the members that the role P(quorum.etcd.etcd#role) has observed earlier in the run. The lookup
    does not connect to any host.
  - The members are the hosts of the groups C(etcd) and C(etcd_discovery). Without a group C(etcd), they are the hosts
    that the role has observed.
  - This lookup is part of the role P(quorum.etcd.dnsmasq#role). The keys of its result can change in any release.
options:
  dns_hosts:
    description: The inventory hosts on which the playbook C(quorum.etcd.site) serves the records.
    type: list
    elements: str
  can_defer:
    description: Whether the role runs again later in the run, so that a module may postpone a removal.
    type: bool
    default: false
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Remove dnsmasq, unless members depend on it
  quorum.etcd.dnsmasq:
    state: absent
    usage: "{{ lookup('quorum.etcd.dns_usage') }}"
"""

RETURN = r"""
_raw:
  description: One dictionary that describes all clusters.
  type: list
  elements: dict
"""

import typing as t

from ansible.plugins.lookup import LookupBase

from ..module_utils._core.errors import QuorumError
from ..module_utils._core.model import encode
from ..plugin_utils._ansible.compat import LookupFailed, mark_unsafe
from ..plugin_utils._dns.inventory import describe_usage

if t.TYPE_CHECKING:
    from ansible.template import Templar


class LookupModule(LookupBase):
    """A lookup that returns what the run knows about the members' use of DNS."""

    def run(
        self, terms: t.Sequence[str], variables: t.Mapping[str, t.Any] | None = None, **kwargs: t.Any
    ) -> list[dict[str, t.Any]]:
        """Return a list with the value for the module option ``usage``."""
        if terms:
            raise LookupFailed("The lookup dns_usage takes no terms.")
        self.set_options(direct=kwargs)
        variables = variables or {}
        state = t.cast("Templar", self._templar).template(variables.get("dnsmasq_state", "present"))
        try:
            usage = describe_usage(
                variables, str(state), dns_hosts=self.get_option("dns_hosts"), can_defer=self.get_option("can_defer")
            )
        except QuorumError as error:
            raise LookupFailed(str(error)) from None
        return [mark_unsafe(encode(usage))]
