# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the ports in firewalld
  ansible.posix.firewalld:
    zone: "{{ __etcd_plan.closed_ports.zone | default(omit) }}"
    port: "{{ __etcd_port }}/tcp"
    state: enabled
    permanent: true
    immediate: true
  register: __etcd_opened_ports
  loop: "{{ __etcd_plan.closed_ports.ports }}"
  loop_control:
    loop_var: __etcd_port
