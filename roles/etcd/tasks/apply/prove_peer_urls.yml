# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A refused connection can also come from a firewall, so a listener stands in for each server that has not started yet.
- name: Prove the new peer URLs
  block:
    - name: Listen at the new ports
      quorum.etcd.peer_listener:
        addresses: "{{ __etcd_plan.tasks.prove_peer_urls.options.addresses }}"
        lifetime: "{{ 120 + __etcd_plan.spec.dns_timeout }}"
        take_over: "{{ __etcd_plan.tasks.prove_peer_urls.options.take_over }}"
      register: __etcd_listener
      when: "'prove_peer_urls' in __etcd_due_tasks"

    - name: Verify that the members reach each other
      ansible.builtin.import_tasks: verify_ports.yml
  always:
    - name: Stop listening at the new ports
      quorum.etcd.peer_listener:
        addresses: "{{ __etcd_plan.tasks.prove_peer_urls.options.addresses }}"
        state: stopped
      register: __etcd_stopped_listener
      when: __etcd_listener.pid | default(0) > 0
