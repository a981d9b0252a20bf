# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: dns_domains
short_description: List the DNS records for clusters of an inventory
version_added: 0.1.0
description:
  - Returns a value for C(dnsmasq_etcd_domains) of the role P(quorum.etcd.dnsmasq#role), with one entry for each domain
    and service name. It includes hosts with C(etcd_bootstrap) set to V(dns).
  - If the role P(quorum.etcd.etcd#role) has observed the members in this run, the records match the scheme (http or
    https) that the members serve. Otherwise, the records are for TLS, unless C(etcd_tls) is V(false), or the
    certificates or URLs in C(etcd_settings) imply another scheme.
  - A member's name is C(etcd_address), or else C(etcd_name) if that is a full name, or else C(etcd_name) in the domain.
    An observed member keeps a name to which an earlier release has appended the domain.
  - A member's addresses are C(etcd_dns_addresses), or else the host's own address if the role has observed the host, or
    else C(ansible_host) if that is an IP address.
  - The filter fails if a host has a fact with the name of a variable of the roles.
  - The filter reads C(etcd_dns_domain), C(etcd_dns_service_name), C(etcd_dns_addresses), C(etcd_address), C(etcd_name),
    C(etcd_peer_port), C(etcd_client_port), C(etcd_tls), C(etcd_settings), and C(ansible_host) or C(ansible_ssh_host).
    Defaults are those of the role P(quorum.etcd.etcd#role).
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
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Serve the records of all clusters
  ansible.builtin.import_role:
    name: quorum.etcd.dnsmasq
  vars:
    dnsmasq_etcd_domains: "{{ groups['etcd'] | quorum.etcd.dns_domains(hostvars) }}"
"""

RETURN = r"""
_value:
  description: The domains with their servers.
  type: list
  elements: dict
  sample:
    - domain: example.com
      service_name: ""
      tls: true
      client_tls: true
      servers:
        - {name: etcd1.example.com, addresses: [192.0.2.11], peer_port: 2380, client_port: 2379}
"""

import typing as t

from ansible.errors import AnsibleUndefinedVariable


def dns_domains(hosts: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[dict[str, t.Any]]:
    """Return the DNS domains and servers of the given hosts, as a value for ``dnsmasq_etcd_domains``."""
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..module_utils._core.errors import QuorumError
    from ..plugin_utils._ansible.compat import FilterFailed, mark_unsafe
    from ..plugin_utils._ansible.injected_facts import read_trusted_hosts
    from ..plugin_utils._desired.dns_records import MISSING_FACTS, build_domain_records

    try:
        entries: list[dict[str, t.Any]] = mark_unsafe(build_domain_records(read_trusted_hosts(hosts, hostvars)))
    except QuorumError as error:
        raise FilterFailed(str(error)) from None
    except AnsibleUndefinedVariable as error:
        raise FilterFailed(MISSING_FACTS.format(error=error)) from None
    return entries


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``dns_domains``."""
        return {"dns_domains": dns_domains}
