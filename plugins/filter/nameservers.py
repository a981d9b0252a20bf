# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: nameservers
short_description: List the addresses of the hosts that serve DNS records
version_added: 1.2.0
description:
  - Returns C(ansible_host) or C(ansible_ssh_host) of each host that sets either, followed by the inventory names of the
    other hosts.
  - If a role of this collection has run on a host earlier in the run, and the host does not have that address, the
    filter returns the host's own IP address instead.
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
  container_on:
    description:
      - The inventory host of a container that uses the nameservers. If that host serves the records, it comes first.
      - The result then has no host names and no loopback addresses, which a container with its own network cannot use.
    type: str
  without_absent:
    description: Whether to leave out the hosts that have C(dnsmasq_state) set to V(absent).
    type: bool
    default: false
    version_added: 1.3.0
  in_use:
    description: The present nameservers. A host's C(ansible_host) is not replaced if it is in this list.
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  keep_unobserved:
    description:
      - Whether a nameserver in O(in_use) that belongs to no host is taken to be the own address of a host on which no
        role has run.
    type: bool
    default: false
    version_added: 1.3.0
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Show the addresses of the DNS hosts
  ansible.builtin.debug:
    msg: "{{ query('quorum.etcd.dns_hosts') | quorum.etcd.nameservers(hostvars) }}"
"""

RETURN = r"""
_value:
  description: The addresses.
  type: list
  elements: str
  sample: [192.0.2.11, 192.0.2.12]
"""

import typing as t


def nameservers(
    hosts: t.Sequence[str],
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]],
    container_on: str = "",
    without_absent: bool = False,
    *,
    in_use: t.Sequence[str] = (),
    keep_unobserved: bool = False,
) -> list[str]:
    """Return the addresses of the given DNS hosts."""
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..module_utils._core.errors import QuorumError
    from ..plugin_utils._ansible.compat import FilterFailed
    from ..plugin_utils._ansible.injected_facts import read_trusted_hosts
    from ..plugin_utils._desired.nameservers import choose_nameservers

    try:
        trusted = read_trusted_hosts(hosts, hostvars)
    except QuorumError as error:
        raise FilterFailed(str(error)) from None
    return choose_nameservers(
        trusted, in_use, keep_unobserved=keep_unobserved, without_absent=without_absent, container_on=container_on
    )


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``nameservers``."""
        return {"nameservers": nameservers}
