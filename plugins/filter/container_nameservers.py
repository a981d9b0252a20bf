# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: container_nameservers
short_description: (internal) Choose the nameservers of a container in a bridge network
version_added: 1.5.0
description:
  - Returns the default of C(etcd_container_nameservers). A DNS host uses loopback as its nameserver, which container
    engines do not pass on to a container with its own network.
  - This filter is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
positional: hostvars
options:
  _input:
    description: The names of the DNS hosts.
    type: list
    elements: str
    required: true
  hostvars:
    description: The variable C(hostvars).
    type: dict
    required: true
  host:
    description: The inventory host of the container.
    type: str
    required: true
  bootstrap:
    description: The bootstrap method of the container's cluster.
    type: str
    required: true
  server:
    description: RV(quorum.etcd.server_info#module:server) of O(host), if the run has observed that host.
    type: dict
  keep_unobserved:
    description: See O(quorum.etcd.nameservers#filter:keep_unobserved).
    type: bool
    default: false
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Show the nameservers of a new container
  ansible.builtin.debug:
    msg: "{{ groups['dns'] | quorum.etcd.container_nameservers(hostvars, host=inventory_hostname, bootstrap='dns') }}"
"""

RETURN = r"""
_value:
  description: The IP addresses of at most three nameservers.
  type: list
  elements: str
  sample: [192.0.2.11, 192.0.2.12]
"""

import typing as t


def container_nameservers(
    dns_hosts: t.Sequence[str],
    hostvars: t.Any,
    *,
    host: str,
    bootstrap: str,
    server: t.Mapping[str, t.Any] | None = None,
    keep_unobserved: bool = False,
) -> list[str]:
    """Return the nameservers for the container on ``host``."""
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..module_utils._core.errors import QuorumError
    from ..module_utils._core.model import ObservedHost, decode
    from ..plugin_utils._ansible.compat import FilterFailed
    from ..plugin_utils._ansible.injected_facts import read_trusted_hosts
    from ..plugin_utils._desired.nameservers import choose_container_nameservers

    if not dns_hosts:
        return []
    try:
        trusted = read_trusted_hosts(dns_hosts, hostvars)
    except QuorumError as error:
        raise FilterFailed(str(error)) from None
    observed = decode(ObservedHost, server) if server else None
    return choose_container_nameservers(
        host, observed, trusted, uses_dns=bootstrap == "dns", keep_unobserved=keep_unobserved
    )


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``container_nameservers``."""
        return {"container_nameservers": container_nameservers}
