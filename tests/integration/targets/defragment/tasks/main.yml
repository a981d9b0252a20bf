# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the examples on a small database
  module_defaults:
    quorum.etcd.defragment:
      data_dir: "{{ setup_etcd_server.directory }}/n1"
      min_size: 0
      min_free: 0
      allow_downtime: true
  block:
    - name: Run the examples
      ansible.builtin.include_role:
        name: run_examples
      vars:
        run_examples_plugin: modules/defragment
        run_examples_replacements:
          "http://{{ ansible_host }}:2379": "{{ setup_etcd_server.client_url }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results[0] is changed
      - run_examples_results[0].actions | length == 1
