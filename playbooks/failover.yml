# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Fails over to the standby data center etcd_failover_to after the primary is lost, with the newest surviving data. If
# the cluster is still available, use the playbook switchover instead.
#
# The lookup leaves out the plays for DNS if the inventory has no group for DNS, so that the run prints no empty plays.
- name: Fail over to the standby data center
  ansible.builtin.import_playbook: "_failover{{ lookup('quorum.etcd.site', 'recovery_suffix') }}.yml"
  vars:
    # Do not reuse SSH connections from an earlier run: a connection to a lost host would hang.
    ansible_ssh_extra_args: >-
      {{ hostvars[inventory_hostname].ansible_ssh_extra_args | default('') }}
      -o ControlPath=none -o ServerAliveInterval=5
