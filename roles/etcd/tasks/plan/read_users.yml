# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first member of a cluster reads the users in its observation. This file runs if that was not possible, for example
# because the member is down.
- name: Observe the host again, with the cluster's users
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/observe.yml"
  vars:
    __etcd_users_fallback: "{{ __etcd_plans.users_fallbacks[inventory_hostname] }}"
  when: inventory_hostname in __etcd_plans.users_fallbacks

- name: Plan with the observed users
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/plan.yml"
  vars:
    __etcd_completed_preparations: "{{ __etcd_plans.completed_preparations + ['read_users'] }}"
