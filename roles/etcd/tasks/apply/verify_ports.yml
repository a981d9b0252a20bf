# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs before anything is installed.
- name: Verify that the members reach each other, and test the disk
  quorum.etcd.peer_ports:
    host: "{{ inventory_hostname }}"
    peers: "{{ __etcd_plan.new_peers }}"
    server_pid: "{{ __etcd_plan.peer_proof.server_pid | default(omit) }}"
    resolves: "{{ __etcd_plan.peer_proof.resolves | default(false) }}"
    resolve_timeout: "{{ __etcd_plan.peer_proof.resolve_timeout | default(omit) }}"
    listening: "{{ __etcd_plan.peer_proof.listening | default([]) | intersect(ansible_play_hosts) }}"
    client_urls: "{{ __etcd_plan.peer_proof.client_urls | default({}) }}"
    names_only: "{{ __etcd_plan.peer_proof.names_only | default(omit) }}"
    log_dir: "{{ __etcd_plan.new_log_dir | default(omit, true) }}"
  register: __etcd_task
  when: __etcd_plan.new_peers | length > 0 or __etcd_plan.new_log_dir | length > 0
