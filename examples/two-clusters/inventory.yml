# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Two independent clusters, each with its own CA. A run manages both clusters, unless you select a cluster's group, as
# in "--limit staging". Set the addresses; everything else can stay as it is.
etcd:
  children:
    production:
      hosts:
        production1: {ansible_host: 192.0.2.11}
        production2: {ansible_host: 192.0.2.12}
        production3: {ansible_host: 192.0.2.13}
      vars:
        etcd_cluster_name: production
        etcd_version: 3.6.18
    staging:
      hosts:
        staging1: {ansible_host: 192.0.2.21}
        staging2: {ansible_host: 192.0.2.22}
        staging3: {ansible_host: 192.0.2.23}
      vars:
        etcd_cluster_name: staging
        etcd_version: 3.7.5
  vars:
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true
