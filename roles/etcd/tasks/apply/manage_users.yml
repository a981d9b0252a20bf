# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# If the run is interrupted, the next run still restarts the marked members.
- name: Mark the members before read access is reduced
  quorum.etcd.access_marker:
    config_dir: "{{ __etcd_plan.desired.config_dir }}"
    users_changed_at: "{{ __etcd_plan.tasks.mark_members.options.users_changed_at }}"
    member_ids: "{{ __etcd_plan.tasks.mark_members.options.member_ids }}"
  register: __etcd_first_marker
  when: "'mark_members' in __etcd_due_tasks"

- name: Manage authentication and users, and update the markers
  vars:
    __etcd_marker: "{{ __etcd_plan.tasks.update_markers.options }}"
    # Without an answer, as after a lost connection, access may have been reduced.
    __etcd_final_marker: >-
      {{ __etcd_marker
      if hostvars[__etcd_marker.users_host]['__etcd_managed_users']['access_reduced'] | default(true)
      else __etcd_marker.missed }}
  block:
    # Runs on one host of a cluster, if the plan changes authentication or users.
    - name: Manage authentication and users
      quorum.etcd.users:
        plan: __etcd_plan
        enabled: "{{ omit if __etcd_plan.spec.auth is none else __etcd_plan.spec.auth }}"
        users: "{{ etcd_users | quorum.etcd.typed('dict') }}"
        user: "{{ __etcd_plan.spec.auth_user | default(omit, true) }}"
        password: "{{ etcd_auth_password | default(omit, true) }}"
        new_password: "{{ etcd_auth_new_password | default(omit, true) }}"
      register: __etcd_managed_users
      when:
        - "'manage_users' in __etcd_due_tasks"
        # In check mode, a cluster that is new or down does not answer, and a new machine has no certificates yet.
        - >-
          not ansible_check_mode
          or (__etcd_plan.kind in ['converge', 'nothing'] and __etcd_observed.server.data.state == 'initialised'
          and __etcd_observed.server.internal.unconfigured_data is none)
  always:
    # A server that has started since the first marker may also have accepted a watch with the previous access.
    - name: Mark the members after read access is reduced
      quorum.etcd.access_marker:
        config_dir: "{{ __etcd_plan.desired.config_dir }}"
        users_changed_at: "{{ __etcd_final_marker.users_changed_at }}"
        member_ids: "{{ __etcd_final_marker.member_ids }}"
      register: __etcd_second_marker
      when:
        - __etcd_first_marker.replacement is defined
        - __etcd_final_marker | length > 0

    - name: Put back the previous markers if no read access was reduced
      quorum.etcd.access_marker:
        config_dir: "{{ __etcd_plan.desired.config_dir }}"
        put_back: "{{ __etcd_first_marker.replacement }}"
      register: __etcd_second_marker
      when:
        - __etcd_first_marker.replacement is defined
        - __etcd_final_marker | length == 0
