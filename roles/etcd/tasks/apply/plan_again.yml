# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The plan of a cold start omits the steps that need a quorum, or that depend on what can only be observed with a
# quorum. This file runs last, because it replaces __etcd_plan.
- name: Plan the remaining steps
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/converge.yml"
  vars:
    __etcd_again: true
  when: __etcd_plans_again
