# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs before anything is installed. In check mode, the ports that this run would open are still closed, the DNS
# records that it would write are missing, and nothing listens at a new port.
- name: Verify that the members reach each other, and test the disk
  quorum.etcd.peer_ports:
    host: "{{ inventory_hostname }}"
    peers: "{{ __etcd_reached }}"
    server_pid: "{{ __etcd_proof.server_pid | default(omit) }}"
    resolves: "{{ __etcd_proof.resolves | default(false) and not (ansible_check_mode and __etcd_serves_dns | bool) }}"
    resolve_timeout: "{{ __etcd_proof.resolve_timeout | default(omit) }}"
    listening: >-
      {{ __etcd_proof.listening | default([]) | intersect([] if ansible_check_mode else ansible_play_hosts) }}
    client_urls: "{{ __etcd_proof.client_urls | default({}) if __etcd_reached else {} }}"
    names_only: "{{ __etcd_proof.names_only | default(omit) }}"
    log_dir: "{{ __etcd_plan.new_log_dir | default(omit, true) }}"
  register: __etcd_task
  vars:
    __etcd_proof: "{{ __etcd_plan.peer_proof }}"
    __etcd_serves_dns: "{{ __etcd_plan.spec.dns_hosts | length > 0 }}"
    __etcd_rehearses: >-
      {{ ansible_check_mode
      and (__etcd_plan.spec.firewall or (__etcd_plan.kind == 'restore' and __etcd_serves_dns | bool)) }}
    __etcd_reached: "{{ __etcd_plan.new_peers if __etcd_plan.spec.verify_ports and not __etcd_rehearses else {} }}"
  when: __etcd_reached | length + __etcd_plan.new_log_dir | length > 0
