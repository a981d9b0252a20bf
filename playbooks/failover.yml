# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fails over to the standby data center etcd_failover_to after the primary is lost, with the newest surviving data. If
# the cluster is still available, use the playbook switchover instead.
- name: Fail over to the standby data center
  hosts: "{{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true)) }}"
  gather_facts: false
  vars:
    # Do not reuse SSH connections from an earlier run: a connection to a lost host would hang.
    ansible_ssh_extra_args: >-
      {{ hostvars[inventory_hostname].ansible_ssh_extra_args | default('') }}
      -o ControlPath=none -o ServerAliveInterval=5
  tasks:
    - name: Fail over to the standby data center
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        tasks_from: failover
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
