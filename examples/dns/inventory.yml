# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Three machines that find each other through DNS and serve the records themselves. Set their addresses and your
# domain; everything else can stay as it is.
etcd:
  hosts:
    etcd1: {ansible_host: 10.20.30.1}
    etcd2: {ansible_host: 10.20.30.2}
    etcd3: {ansible_host: 10.20.30.3}
  vars:
    etcd_version: 3.6.18
    etcd_tls: true
    etcd_bootstrap: dns
    etcd_dns_domain: etcd.example.com
    dnsmasq_manage_resolv_conf: true  # makes the members resolve their names with dnsmasq

# The hosts that serve the records. If your own DNS has them, remove this group and dnsmasq_manage_resolv_conf.
dns:
  hosts:
    etcd1:
    etcd2:
    etcd3:
