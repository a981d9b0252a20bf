# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the reboots
  quorum.etcd.reboots:
    hosts: "{{ __etcd_hosts }}"
    registries: "{{ __etcd_discovery_hosts }}"
    dns_hosts: "{{ __etcd_dns_hosts }}"
    without_members: "{{ __etcd_dns_hosts | difference(__etcd_inventory_hosts + __etcd_discovery_hosts) }}"
    with_tasks: "{{ etcd_reboot_tasks | default('', true) | length > 0 }}"
  register: __etcd_reboots
  run_once: true
