# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs after all other work of the run's last plan, so that the failure keeps no member from starting.
- name: Fail because work is left undone
  ansible.builtin.fail:
    msg: "{{ __etcd_plan.tasks.report_undone_work.options.message }}"
  register: __etcd_undone
  when: "'report_undone_work' in __etcd_due_tasks"
