# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Fail over to the standby data center
  hosts: "{{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}"
  gather_facts: false
  tasks:
    - name: Fail over to the standby data center
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: failover
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
        __etcd_dns_hosts: "{{ __site_dns.dns_hosts | default(etcd_dns_hosts | quorum.etcd.typed('list'), true) }}"
