# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "{{ __etcd_next.title }}"
  quorum.etcd.turn:
    phase: "{{ 'start' if __etcd_step.two_phase | default(false) else 'turn' }}"
  register: __etcd_result
  failed_when: __etcd_result is failed and __etcd_result.needs is not defined

- name: Complete the turn
  ansible.builtin.include_tasks: >-
    {{ role_path }}/tasks/turn/{{ 'repeat_with_former_release' if __etcd_result.needs is defined
    else 'wait_for_members' }}.yml
  when: >-
    __etcd_step.two_phase | default(false) or __etcd_result.waiting | default(false) or __etcd_result.needs is defined
