# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Five machines and a self-hosted discovery service. The first three machines find each other through the service and
# become members. The other two run proxies.
#
# The cluster uses TLS. The collection runs a discovery service only without TLS; the service stores nothing but the
# members' names and peer URLs.
etcd_discovery:
  hosts:
    registry1: {ansible_host: 192.0.2.21}
  vars:
    etcd_address: "{{ ansible_host }}"
    etcd_cluster_name: registry
    etcd_version: 3.7.5

etcd:
  hosts:
    etcd1: {ansible_host: 192.0.2.11}
    etcd2: {ansible_host: 192.0.2.12}
    etcd3: {ansible_host: 192.0.2.13}
    etcd4: {ansible_host: 192.0.2.14}
    etcd5: {ansible_host: 192.0.2.15}
  vars:
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true
    etcd_version: 3.7.5

    etcd_bootstrap: discovery
    etcd_discovery_protocol: v3
    etcd_discovery_size: 3
