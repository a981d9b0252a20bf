# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/kv
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"
    run_examples_never_returned: [previous, value]

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='changed') | list == [true] * 8
      - run_examples_results[3].written == ['/app/port', '/app/replicas']
      - "'/app/color' in run_examples_results[6].deleted"
      - "'/images/logo' in run_examples_results[7].deleted"
