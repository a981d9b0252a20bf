# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The play also observes the DNS hosts and the discovery service, so that the status can report their loss.
- name: Show the status of etcd clusters
  hosts: >-
    {{ ([lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true))]
    + (groups['etcd_discovery'] | default([]) + query('quorum.etcd.dns_hosts')
    if etcd_inventory_group | default('etcd', true) == 'etcd' else [])) | join(',') }}
  gather_facts: false
  tasks:
    - name: Show the status
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: status
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_dns_hosts: "{{ query('quorum.etcd.dns_hosts') }}"
        __etcd_discovery_hosts: "{{ groups['etcd_discovery'] | default([]) }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
      # Whether the group dns is meant for etcd depends on host variables, which the keyword hosts cannot read.
      when: >-
        inventory_hostname in __etcd_hosts or inventory_hostname in __etcd_discovery_hosts
        or inventory_hostname in __etcd_dns_hosts
