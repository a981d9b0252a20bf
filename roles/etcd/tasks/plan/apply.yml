# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# If a cluster is refused, this task fails on all of its hosts.
# The first host has the reasons, and the summary at the end of the run repeats them.
- name: Read the host's plan, and fail if it was refused
  quorum.etcd.host_plan:
    plans: __etcd_plans
  register: __etcd_plan

- name: Apply the plan
  module_defaults:
    # These defaults must not use task results: ansible-core before 2.19 evaluates them for all included tasks.
    quorum.etcd.turn:
      plan: __etcd_plan
      number: "{{ __etcd_next.turn | default(0) }}"
      password: "{{ etcd_auth_password | default(omit, true) }}"
      new_password: "{{ etcd_auth_new_password | default(omit, true) }}"
      restic: "{{ __etcd_restic }}"
      discovery_password: "{{ etcd_discovery_password | default(omit, true) }}"
  block:
    # All hosts include the same files, and only files that some host needs. main.yml lists the files in their order.
    # The default is for ansible-core before 2.19, which also evaluates this path for nested imports.
    - name: Apply the plan
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/apply/{{ __etcd_next.tasks | default('turn') }}.yml"
      loop: "{{ __etcd_plans.tasks }}"
      loop_control:
        loop_var: __etcd_next
        label: "{{ 'turn %d' % (__etcd_next.turn + 1) if __etcd_next.turn is defined else __etcd_next.tasks }}"
      vars:
        __etcd_step: "{{ __etcd_plan.steps[__etcd_next.turn] | default({}, true) }}"

- name: Plan the remaining steps
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/converge.yml"
  vars:
    __etcd_again: true
    __etcd_completed_preparations: []
  when: __etcd_plans_again
