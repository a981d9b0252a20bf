# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the status of the clusters
  quorum.etcd.status:
    hosts: "{{ __etcd_hosts }}"
    file: "{{ __etcd_status_file | default(omit, true) }}"
    report_failure: "{{ etcd_status_fail | default(false, true) }}"
  register: __etcd_status

- name: Save the status as JSON
  ansible.builtin.copy:
    content: "{{ __etcd_status.clusters | to_nice_json ~ '\n' }}"
    dest: "{{ __etcd_status_file }}"
    mode: "0644"
  diff: false
  delegate_to: localhost
  connection: local
  become: false
  run_once: true
  when: __etcd_status_file | length > 0

- name: Fail if a cluster needs attention
  ansible.builtin.fail:
    msg: "{{ __etcd_status.failure }}"
  run_once: true
  when: __etcd_status.failure | length > 0
