# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# etcd may only be reachable through gRPC.
- name: Install the gRPC client library
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/python_client.yml"
  when: __etcd_observed.client_missing | default(false)

- name: Plan with the gRPC client's observations
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/plan.yml"
  vars:
    __etcd_completed_preparations: "{{ __etcd_plans.completed_preparations + ['install_client'] }}"
