# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the port in firewalld
  ansible.posix.firewalld:
    zone: "{{ __dnsmasq_firewall.zone | default(omit) }}"
    port: "{{ dnsmasq_port }}/{{ __dnsmasq_protocol }}"
    state: enabled
    permanent: true
    immediate: true
  register: __dnsmasq_task
  loop: [udp, tcp]
  loop_control:
    loop_var: __dnsmasq_protocol
