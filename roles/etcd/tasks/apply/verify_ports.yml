# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs before anything is installed. If the plan has combined the task, install/release.yml makes these tests instead.
- name: Verify that the members reach each other, and test the disk
  quorum.etcd.peer_ports:
    host: "{{ inventory_hostname }}"
    peers: "{{ __etcd_tests.peers }}"
    server_pid: "{{ __etcd_tests.server_pid | default(omit) }}"
    resolves: "{{ __etcd_tests.resolves | default(false) }}"
    resolve_timeout: "{{ __etcd_tests.resolve_timeout | default(omit) }}"
    listening: "{{ __etcd_tests.listening | default([]) | intersect(ansible_play_hosts) }}"
    client_urls: "{{ __etcd_tests.client_urls | default({}) }}"
    names_only: "{{ __etcd_tests.names_only | default(omit) }}"
    log_dir: "{{ __etcd_tests.log_dir | default(omit, true) }}"
  register: __etcd_task
  vars:
    __etcd_tests: "{{ __etcd_plan.tasks.verify_ports.options }}"
  when: "'verify_ports' in __etcd_due_tasks and not __etcd_plan.tasks.verify_ports.is_combined"
