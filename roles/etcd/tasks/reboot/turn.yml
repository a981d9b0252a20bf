# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# All hosts include this file for every turn. A host without a step in the turn skips the reboot.
- name: Find the machines of this turn
  quorum.etcd.reboots:
    plan: __etcd_reboots
    turn: "{{ __etcd_turn }}"
  register: __etcd_reboot

- name: Reboot the machines of this turn
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/reboot/machine.yml"
  when: __etcd_reboot.step | length > 0
  vars:
    __etcd_together: "{{ __etcd_reboot.step.together }}"
    __etcd_reboots_it: "{{ __etcd_together | first == inventory_hostname }}"
