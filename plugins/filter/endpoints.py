# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: endpoints
short_description: List the client URLs of a cluster's members
version_added: 1.3.0
description:
  - Returns the URLs that the members of one cluster advertise to clients, for the configuration of an application. The
    filter connects to no host.
  - If C(quorum.etcd.site) or the role P(quorum.etcd.etcd#role) has managed a host earlier in the same run, the result
    has the URLs of that plan.
  - For a host of the inventory plugin P(quorum.etcd.members#inventory), the result has the URLs in
    C(etcd_member_client_urls), unless you set C(etcd_address) or C(advertise-client-urls). A member that has never
    started has no such URLs, and is left out.
  - For any other host, such as a host that is unreachable or excluded by C(--limit), the inventory must determine the
    URLs. Set C(etcd_tls) and C(etcd_address), or C(advertise-client-urls) in C(etcd_settings). With a bootstrap by DNS,
    a member with a short name needs no C(etcd_address). The variables of other plays are not available to the filter.
  - The filter fails if the URL of any member is not determined, and names the variable to set. It does not use
    C(ansible_host), which may be the address of a NAT gateway.
  - Standby members are included, so that clients need no change after a switchover or a failover. Members that
    C(etcd_remove_members) names by name are left out.
  - Proxies are left out. Without a plan, the members are the first C(etcd_discovery_size) hosts of the cluster, so pass
    all hosts in the order of the inventory.
positional: hostvars
options:
  _input:
    description: Names of inventory hosts.
    type: list
    elements: str
    required: true
  hostvars:
    description: The variable C(hostvars).
    type: dict
    required: true
  cluster:
    description: The C(etcd_cluster_name) of the cluster. Required if the hosts belong to several clusters.
    type: str
  scheme:
    description:
      - The scheme of the URLs. Required if the members offer both schemes, as with C(etcd_tls=optional).
      - The filter fails if a member does not offer this scheme.
    type: str
    choices: [http, https]
seealso:
  - module: quorum.etcd.client_certificate
  - plugin: quorum.etcd.scrape_targets
    plugin_type: filter
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Tell the application where etcd is
  ansible.builtin.copy:
    dest: /etc/app/etcd-endpoints
    mode: "0644"
    content: "{{ groups['etcd'] | quorum.etcd.endpoints(hostvars) | join(',') }}"

- name: Show the members of one of several clusters as HOST:PORT
  ansible.builtin.debug:
    msg: "{{ groups['etcd'] | quorum.etcd.endpoints(hostvars, cluster='shop') | map('urlsplit', 'netloc') }}"
"""

RETURN = r"""
_value:
  description: The URLs in the order of the hosts. A member's loopback URLs are left out if it has other URLs.
  type: list
  elements: str
  sample: ["https://192.0.2.11:2379", "https://[2001:db8::12]:2379", "https://etcd3.example.com:2379"]
"""

import typing as t


def endpoints(
    hosts: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]], cluster: str = "", scheme: str = ""
) -> list[str]:
    """Return the client URLs of the members on the given hosts."""
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..module_utils._core.errors import QuorumError
    from ..plugin_utils._ansible.compat import FilterFailed, mark_unsafe
    from ..plugin_utils._ansible.injected_facts import read_trusted_hosts
    from ..plugin_utils._desired.endpoints import list_endpoints

    if isinstance(hosts, str):
        raise FilterFailed(f"quorum.etcd.endpoints needs a list of hosts, such as groups['etcd'], and not {hosts!r}.")
    names = [str(host) for host in hosts]
    unknown = [name for name in names if name not in hostvars]
    if unknown:
        raise FilterFailed(f"Cannot list etcd's endpoints, because the inventory has no host {', '.join(unknown)}.")
    try:
        return mark_unsafe(list_endpoints(read_trusted_hosts(names, hostvars), str(cluster or ""), str(scheme or "")))
    except QuorumError as error:
        raise FilterFailed(f"Cannot list etcd's endpoints. {error}") from None


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``endpoints``."""
        return {"endpoints": endpoints}
