# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write a key
  quorum.etcd.kv:
    endpoints: "{{ setup_etcd_server.client_url }}"
    key: /app/color
    value: blue

- name: Take a snapshot
  quorum.etcd.snapshot:
    endpoints: "{{ setup_etcd_server.client_url }}"
    path: "{{ setup_etcd_server.directory }}/backups"
    prove: false
  register: taken

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/usage_info
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"
      http://192.0.2.12:2379: "{{ setup_etcd_server.client_url }}"
      backups/etcd-20261217T160000Z-infra1.db: "{{ taken.snapshot.path }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='total.count') | list == [1, 1]
