# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  quorum.etcd.plan:
    operation: "{{ __etcd_operation | default('converge') }}"
    hosts: "{{ __etcd_hosts }}"
    other_hosts: "{{ __etcd_other_hosts }}"
    again: "{{ __etcd_again | default(false) }}"
    client_installed: "{{ __etcd_client_installed | default(false) }}"
    users_read: "{{ __etcd_users_read | default(false) }}"
    releases_found: "{{ __etcd_releases_found | default(false) }}"
  register: __etcd_plans
  run_once: true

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
    # All hosts include the same files, and only files that some host needs. A conditional include would be skipped on
    # every other host. The default is for ansible-core before 2.19, which also evaluates this path for nested imports.
    - name: Apply the plan
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/apply/{{ __etcd_next.tasks | default('turn') }}.yml"
      loop: "{{ __etcd_planned_tasks }}"
      loop_control:
        # Each plan needs its own loop variable, because the tasks that plan again run inside this loop.
        loop_var: "__etcd_next_{{ __etcd_plans.number | default('') }}"
        label: "{{ 'turn %d' % (__etcd_next.turn + 1) if __etcd_next.turn is defined else __etcd_next.tasks }}"
      vars:
        __etcd_next: "{{ lookup('vars', '__etcd_next_' ~ __etcd_plans.number | default(''), default={}) }}"
        ansible_pipelining: "{{ __etcd_observed.pipelining }}"
        __etcd_step: "{{ __etcd_plan.steps[__etcd_next.turn] | default({}, true) }}"
