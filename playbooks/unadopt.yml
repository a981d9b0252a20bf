# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Returns adopted members to the units that ran them before, one member at a time, and keeps their data. Nothing is
# changed unless all members can return. After a failure, no further member is changed.
- name: Check that all members can return to their previous units
  hosts: "{{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the member
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: unadopt
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_only_checks: true
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"

- name: Return adopted members to their previous units
  hosts: "{{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}"
  gather_facts: false
  # A batch that fails ends the play. With any_errors_fatal, Ansible would continue after an unreachable host.
  serial: 1
  tasks:
    - name: Return the member to its previous unit
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: unadopt
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
