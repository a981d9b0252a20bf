# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the status of the clusters
  quorum.etcd.status:
    hosts: "{{ __etcd_hosts }}"
  register: __etcd_status
  run_once: true

- name: Find the leaders, and read the confirmation of each host
  quorum.etcd.stop_plan:
    status: __etcd_status
  register: __etcd_stop
  run_once: true

- name: Ask for confirmation to stop all clusters
  ansible.builtin.pause:
    prompt: >-
      This stops all servers of {{ __etcd_stop.clusters }}. Clients are not served until you run quorum.etcd.site again.
      Type yes to continue
  register: __etcd_answer
  run_once: true
  when: __etcd_stop.needs_confirmation

- name: Refuse to stop all clusters without a confirmation
  ansible.builtin.fail:
    msg: >-
      Nothing was stopped. This would stop all servers of {{ __etcd_stop.clusters }}. Confirm it with -e etcd_stop=true,
      or select hosts with --limit.
  register: __etcd_task
  run_once: true
  when:
    - __etcd_stop.needs_confirmation
    - __etcd_answer.user_input | default('') | trim | lower != 'yes'
