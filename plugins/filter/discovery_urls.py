# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: discovery_urls
short_description: (internal) List the client URLs of a self-hosted discovery service
version_added: 1.5.0
description:
  - Returns the default of C(etcd_discovery_endpoints), from the plan that this run has made for the service.
  - This filter is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
positional: hostvars
options:
  _input:
    description: The names of the hosts of the discovery service.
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
- name: Show the URLs of the discovery service
  ansible.builtin.debug:
    msg: "{{ groups['etcd_discovery'] | quorum.etcd.discovery_urls(hostvars) }}"
"""

RETURN = r"""
_value:
  description: The client URLs. Hosts that the run has not planned are left out.
  type: list
  elements: str
  sample: ["http://192.0.2.21:2379"]
"""

import typing as t


def discovery_urls(hosts: t.Sequence[str], hostvars: t.Any) -> list[str]:
    """Return the planned client URLs of the given hosts."""
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..module_utils._core.errors import QuorumError
    from ..plugin_utils._ansible.compat import FilterFailed
    from ..plugin_utils._ansible.injected_facts import read_trusted_variables
    from ..plugin_utils._desired.serving_hosts import list_planned_client_urls

    try:
        trusted = {host: read_trusted_variables(hostvars, host) for host in hosts if host in hostvars}
    except QuorumError as error:
        raise FilterFailed(str(error)) from None
    return list_planned_client_urls(trusted)


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``discovery_urls``."""
        return {"discovery_urls": discovery_urls}
