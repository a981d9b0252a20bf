# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the ports in ufw
  community.general.ufw:
    rule: allow
    port: "{{ __etcd_closed.ports | join(',') }}"
    proto: tcp
    comment: etcd
  register: __etcd_opened_ports
  when: __etcd_closed.ports is defined

- name: Open the ports in ufw to the inventory's hosts
  community.general.ufw:
    rule: allow
    port: "{{ __etcd_rule.port }}"
    proto: tcp
    from_ip: "{{ __etcd_rule.source }}"
    comment: etcd
  register: __etcd_opened_ports_to_hosts
  loop: "{{ __etcd_closed.rules | default([]) }}"
  loop_control:
    loop_var: __etcd_rule
