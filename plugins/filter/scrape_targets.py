# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: scrape_targets
short_description: List the members of an inventory as Prometheus scrape targets
version_added: 0.1.0
description:
  - Returns the static configuration of a scrape job, with a target for each member. The result can also be used in
    C(prometheus_targets) of the role C(prometheus.prometheus.prometheus).
  - Targets have the labels C(cluster) and C(instance), which the alert rules and the dashboard of this collection need.
  - Prometheus needs a client certificate to scrape members with TLS, unless C(etcd_settings) sets
    C(listen-metrics-urls). M(quorum.etcd.client_certificate) creates such a certificate.
  - The filter reads C(etcd_cluster_name), C(etcd_name), C(etcd_address), C(etcd_listen_address),
    C(etcd_client_port), C(etcd_tls) and C(etcd_settings). Without C(etcd_address), it uses C(ansible_host),
    C(ansible_ssh_host) or the inventory name.
  - If C(etcd_settings) has C(listen-metrics-urls), C(advertise-client-urls) or C(listen-client-urls), the target is a
    URL of the first of these settings that other hosts can reach. A wildcard address stands for the member's address.
    A URL that several members advertise is skipped.
  - For a host of the inventory plugin P(quorum.etcd.members#inventory), the filter uses a URL in
    C(etcd_member_client_urls), unless you set C(etcd_address), or URLs in C(etcd_settings).
  - For other hosts without C(etcd_tls) that the same run has not managed, the filter assumes TLS, which is the default
    for new clusters. Set C(etcd_tls) to V(false) for a cluster that was created without TLS.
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
- name: Monitor all clusters
  ansible.builtin.import_role:
    name: prometheus.prometheus.prometheus
  vars:
    prometheus_targets:
      etcd: "{{ groups['etcd'] | quorum.etcd.scrape_targets(hostvars) }}"
"""

RETURN = r"""
_value:
  description: The targets with their labels.
  type: list
  elements: dict
  sample:
    - targets: ["192.0.2.11:2379"]
      labels: {cluster: etcd, instance: etcd1, __scheme__: https}
"""

import typing as t


def scrape_targets(hosts: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[dict[str, t.Any]]:
    """Return the Prometheus scrape targets of the given hosts, with their labels.

    Hosts beyond ``etcd_discovery_size``, which run a proxy, are skipped.
    """
    # Imported late: Ansible loads all filters of a collection as soon as one is used.
    from ..module_utils._core.errors import QuorumError
    from ..plugin_utils._ansible.compat import FilterFailed, mark_unsafe
    from ..plugin_utils._ansible.injected_facts import read_trusted_hosts
    from ..plugin_utils._desired.scrape_targets import build_target_groups

    try:
        entries: list[dict[str, t.Any]] = mark_unsafe(build_target_groups(read_trusted_hosts(hosts, hostvars)))
    except QuorumError as error:
        raise FilterFailed(str(error)) from None
    return entries


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        """Return a mapping with the only filter, ``scrape_targets``."""
        return {"scrape_targets": scrape_targets}
