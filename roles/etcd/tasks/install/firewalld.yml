# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the ports in firewalld
  ansible.posix.firewalld:
    zone: "{{ __etcd_closed.zone | default(omit) }}"
    port: "{{ __etcd_port }}/tcp"
    state: enabled
    permanent: true
    immediate: true
  register: __etcd_opened_ports
  loop: "{{ __etcd_closed.ports | default([]) }}"
  loop_control:
    loop_var: __etcd_port

- name: Open the ports in firewalld to the inventory's hosts
  ansible.posix.firewalld:
    zone: "{{ __etcd_closed.zone | default(omit) }}"
    rich_rule: >-
      rule family="{{ 'ipv6' if ':' in __etcd_rule.source else 'ipv4' }}" source address="{{ __etcd_rule.source }}"
      port port="{{ __etcd_rule.port }}" protocol="tcp" accept
    state: enabled
    permanent: true
    immediate: true
  register: __etcd_opened_ports_to_hosts
  loop: "{{ __etcd_closed.rules | default([]) }}"
  loop_control:
    loop_var: __etcd_rule
