# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A refused connection can also come from a firewall, so a listener stands in for each server that has not started yet.
- name: Prove the new peer URLs
  block:
    - name: Listen at the new ports
      quorum.etcd.peer_listener:
        addresses: "{{ __etcd_plan.listen_at }}"
        lifetime: "{{ 120 + __etcd_plan.spec.dns_timeout }}"
        take_over: "{{ __etcd_plan.takes_over_ports }}"
      register: __etcd_listener
      when: __etcd_plan.listen_at | length > 0

    - name: Verify that the members reach each other
      ansible.builtin.import_tasks: verify_ports.yml
  always:
    - name: Stop listening at the new ports
      quorum.etcd.peer_listener:
        addresses: "{{ __etcd_plan.listen_at }}"
        state: stopped
      register: __etcd_stopped_listener
      when: __etcd_listener.pid | default(0) > 0
