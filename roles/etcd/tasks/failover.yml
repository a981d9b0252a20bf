# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Fail over to the standby data center
  vars:
    __etcd_operation: failover
  block:
    # The lost data center is expected to be unreachable, so that must not decide the exit status of the run.
    - name: Observe the host
      ansible.builtin.import_tasks: observe.yml
      ignore_unreachable: >-
        {{ ansible_play_hosts_all
        | quorum.etcd.is_lost_datacenter(hostvars, datacenter=etcd_datacenter, failover_to=etcd_failover_to) }}

    - name: Continue without the lost hosts
      ansible.builtin.meta: end_host
      when: __etcd_observed is unreachable

    - name: Plan the failover, and apply the plan
      ansible.builtin.import_tasks: plan.yml
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: summarize.yml
