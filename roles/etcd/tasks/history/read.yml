# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the WAL archive
  quorum.etcd.history_info:
    path: "{{ etcd_backup_dir }}"
    cluster: "{{ etcd_cluster_name }}"
    cluster_id: "{{ etcd_history_cluster_id }}"
    config_dir: "{{ etcd_config_dir }}"
    programs: "{{ __etcd_reading_programs | default(omit, true) }}"
    restic: "{{ __etcd_restic }}"
    since: "{{ __etcd_log.since }}"
    until: "{{ __etcd_log.until }}"
    keys: "{{ etcd_history_keys | quorum.etcd.typed('list') }}"
    user: "{{ etcd_history_user }}"
    kinds: "{{ etcd_history_kind | quorum.etcd.typed('list') | default(omit, true) }}"
    order: "{{ etcd_history_order }}"
    limit: "{{ etcd_history_limit }}"
    values: "{{ etcd_history_values }}"
  register: __etcd_history
  failed_when: >-
    __etcd_history is failed
    and (__etcd_history.needs is not defined or __etcd_reading_programs is defined or ansible_check_mode)

- name: Install the binaries needed to read the WAL archive
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/history/install.yml"
  when: __etcd_history.needs is defined
