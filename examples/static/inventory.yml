# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Three machines that know each other from this inventory. Set their addresses; everything else can stay as it is.
etcd:
  hosts:
    etcd1: {ansible_host: 192.0.2.11}
    etcd2: {ansible_host: 192.0.2.12}
    etcd3: {ansible_host: 192.0.2.13}
  vars:
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true
    etcd_version: 3.6.18

    etcd_bootstrap: static
