# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows who changed what, and when, from the WAL archive of each cluster. The clusters do not have to be running.
- name: Show who changed what
  hosts: "{{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}"
  gather_facts: false
  tasks:
    - name: Show who changed what
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: history
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
