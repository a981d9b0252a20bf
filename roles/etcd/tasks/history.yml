# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __etcd_facts
  tags: always

- name: Validate the variables
  quorum.etcd.validate:
  tags: always

# No task queries the cluster, unless a host lacks the etcd binary that is needed to read the WAL archive.
- name: Check which period each host's WAL archive covers
  quorum.etcd.history_info:
    <<: &place
      path: "{{ etcd_backup_dir }}"
      cluster: "{{ etcd_cluster_name }}"
      cluster_id: "{{ etcd_history_cluster_id }}"
      config_dir: "{{ etcd_config_dir }}"
    service: "{{ etcd_service }}"
    since: "{{ etcd_history_since }}"
    until: "{{ etcd_history_until | default(omit, true) }}"
    entries: []
  register: __etcd_log

# See status.yml for why this is a separate file.
- name: Choose the hosts that read the WAL archives
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/history/choose_readers.yml"

- name: Read the WAL archive on one host of each cluster
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/history/read.yml"
  when: inventory_hostname == __etcd_readers.readers[inventory_hostname]

- name: Read when the other members archived these changes
  quorum.etcd.history_info:
    <<: *place
    entries: "{{ __etcd_read.changes | map(attribute='entry') | list }}"
  vars:
    __etcd_read: "{{ hostvars[__etcd_readers.readers[inventory_hostname]].__etcd_history }}"
  register: __etcd_times
  when:
    - inventory_hostname != __etcd_readers.readers[inventory_hostname]
    - __etcd_read.changes | default([]) | length > 0

- name: Show who changed what
  quorum.etcd.history:
    logs: __etcd_log
    history: __etcd_history
    times: __etcd_times
    cluster: "{{ etcd_cluster_name }}"
    keys: "{{ etcd_history_keys | quorum.etcd.typed('list') }}"
    values: "{{ etcd_history_values | default(false, true) }}"
  when: inventory_hostname == __etcd_readers.readers[inventory_hostname]
