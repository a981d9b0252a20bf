# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows what fills the database of each cluster, or of a snapshot on this machine (etcd_usage_snapshot).
- name: Show what fills the databases
  hosts: >-
    {{ 'localhost' if etcd_usage_snapshot | default('') | quorum.etcd.typed('text')
    else lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}
  gather_facts: false
  tasks:
    - name: Show what fills the databases
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: usage
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_selected_group: >-
          {{ '' if etcd_usage_snapshot | quorum.etcd.typed('text') else etcd_inventory_group | default('') }}
