# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install restic
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/restic.yml"
  register: __etcd_reached_restic  # for the summary
  when: "'install_restic' in __etcd_due_tasks"
