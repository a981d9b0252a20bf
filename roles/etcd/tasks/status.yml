# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the host
  ansible.builtin.import_tasks: observe.yml
  vars:
    __etcd_for_status: true

# A separate file, so that a task that runs once picks a host for which a condition around the role is true.
- name: Show the status of the clusters
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/status/show.yml"
