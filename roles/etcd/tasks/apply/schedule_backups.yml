# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# In a new cluster, the module that starts a member has usually installed the schedule. Otherwise, this task
# tests the repository and installs the schedule, or reports what has prevented the installation.
- name: Schedule backups
  quorum.etcd.backup_schedule:
    service: "{{ __etcd_plan.tasks.schedule_backups.options.service }}"
    config_dir: "{{ __etcd_plan.tasks.schedule_backups.options.config_dir }}"
    release_dir: "{{ __etcd_plan.server.release_dir }}"
    owner: "{{ __etcd_plan.spec.user }}"
    schedule: "{{ __etcd_plan.tasks.schedule_backups.options }}"
    restic: "{{ __etcd_restic }}"
    user: "{{ __etcd_plan.spec.auth_user }}"
    password: "{{ etcd_auth_new_password | default(etcd_auth_password, true) }}"
  register: __etcd_scheduled
  when:
    - "'schedule_backups' in __etcd_due_tasks"
    - not (__etcd_plan.tasks.schedule_backups.is_combined and __etcd_result.internal.has_schedule | default(false))
