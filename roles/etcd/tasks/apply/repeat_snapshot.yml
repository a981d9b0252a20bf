# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Repeat the scheduled snapshot that has failed
  ansible.builtin.systemd_service:
    name: "{{ __etcd_plan.tasks.repeat_snapshot.options.unit }}"
    state: started
    no_block: true
  register: __etcd_repeated_snapshot
  when: "'repeat_snapshot' in __etcd_due_tasks"
