# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# If setting the new password has failed, this task is skipped, so that the timers keep the previous password.
- name: Schedule backups
  quorum.etcd.backup_schedule:
    service: "{{ __etcd_plan.schedule.service }}"
    config_dir: "{{ __etcd_plan.schedule.config_dir }}"
    release_dir: "{{ __etcd_plan.server.release_dir }}"
    owner: "{{ __etcd_plan.spec.user }}"
    schedule: "{{ __etcd_plan.schedule }}"
    restic: "{{ __etcd_restic }}"
    user: "{{ __etcd_plan.spec.auth_user }}"
    password: "{{ etcd_auth_new_password | default(etcd_auth_password, true) }}"
  register: __etcd_scheduled
  when:
    - __etcd_plan.schedule | length > 0
    - not __etcd_plans_again
    - >-
      not __etcd_plan.spec.auth_new_password
      or __etcd_plan.users_through not in ansible_play_hosts_all | difference(ansible_play_hosts)
