# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An external etcd cluster for Kubernetes, on dedicated machines.
etcd:
  hosts:
    etcd1: {ansible_host: 192.0.2.11}
    etcd2: {ansible_host: 192.0.2.12}
    etcd3: {ansible_host: 192.0.2.13}
  vars:
    etcd_version: 3.6.18
    # The filter quorum.etcd.endpoints needs these two variables in runs that skip the members.
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true

control_plane:
  hosts:
    control1: {ansible_host: 192.0.2.21}
    control2: {ansible_host: 192.0.2.22}
    control3: {ansible_host: 192.0.2.23}
  vars:
    control_plane_endpoint: kubernetes.example.org:6443
