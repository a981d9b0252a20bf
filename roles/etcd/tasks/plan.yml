# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A run usually plans once, and applies the plan with plan/apply.yml. It includes this file again for these reasons:
#
# * The planner first needs a preparation, which adds its name to __etcd_completed_preparations:
#     plan/install_client.yml   a host lacks the gRPC client library, so its observation is incomplete
#     plan/read_users.yml       the member that was to read the cluster's users could not read them
# * Some changes can only be planned after a plan has been applied. The last task of plan/apply.yml starts that round.
# * A condition around the role has made Ansible skip the planning task. See plan/repeat_skipped.yml.
- name: Plan the cluster
  quorum.etcd.plan:
    operation: "{{ __etcd_operation | default('converge') }}"
    hosts: "{{ __etcd_hosts }}"
    other_hosts: "{{ __etcd_other_hosts }}"
    again: "{{ __etcd_again | default(false) }}"
    completed_preparations: "{{ __etcd_completed_preparations | default([]) }}"
  register: __etcd_plans
  run_once: true

# A host with nothing to do is not in __etcd_plans.hosts.
- name: Continue with the plan
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/plan/{{ __etcd_plans.next | default('repeat_skipped') }}.yml"
  vars:
    ansible_pipelining: "{{ __etcd_observed.pipelining }}"
  when: __etcd_plans | default({}) is skipped or inventory_hostname in __etcd_made_plans.hosts
