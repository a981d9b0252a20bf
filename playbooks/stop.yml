# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Stops the servers of all clusters, or of the hosts selected with --limit. Unless etcd_stop is true, it first asks for
# confirmation if there is no limit, or if a quorum would end. The playbook site starts the servers again.
- name: Stop etcd servers
  hosts: "{{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}"
  gather_facts: false
  tasks:
    - name: Stop the servers
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: stop
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
