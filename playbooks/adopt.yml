# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Observes running clusters that another tool or a person has set up, and writes an inventory that describes them.
# Nothing is changed on the hosts. The hosts need no inventory group: a host list is enough.
- name: Describe running clusters
  hosts: >-
    {{ lookup('quorum.etcd.required_group',
    etcd_inventory_group | default('etcd' if groups['etcd'] | default([]) else 'all', true)) }}
  gather_facts: false
  tasks:
    - name: Describe the clusters
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: adopt
        rolespec_validate: false
      vars:
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
