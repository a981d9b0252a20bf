# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Does a rolling reboot of the machines that need a reboot, or of the hosts in etcd_reboot, one per cluster at a time.
- name: Reboot the machines
  hosts: >-
    {{ (groups[lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true))] | default([])
    + (groups['etcd_discovery'] | default([]) + query('quorum.etcd.dns_hosts')
    if not etcd_inventory_group | default('', true) else [])) | unique }}
  gather_facts: false
  vars:
    __etcd_inventory_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] | default([]) }}"
  tasks:
    # Whether the group dns is meant for etcd depends on host variables, which the keyword hosts cannot read.
    - name: Leave out nameservers that do not serve etcd
      ansible.builtin.meta: end_host
      when:
        - inventory_hostname in groups['dns'] | default([])
        - inventory_hostname not in groups['etcd'] | default([])
        - inventory_hostname not in __etcd_inventory_hosts + groups['etcd_discovery'] | default([])
        - inventory_hostname not in query('quorum.etcd.dns_hosts')
      tags: always

    - name: Reboot the machines
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: reboot
        rolespec_validate: false
      vars:
        # Includes the hosts that --limit excludes, because their members still count for the quorum.
        __etcd_hosts: >-
          {{ (__etcd_inventory_hosts + ansible_play_hosts_all
          | select('in', __etcd_discovery_hosts + __etcd_dns_hosts) | list) | unique }}
        __etcd_dns_hosts: "{{ query('quorum.etcd.dns_hosts') }}"
        __etcd_discovery_hosts: "{{ groups['etcd_discovery'] | default([]) }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
