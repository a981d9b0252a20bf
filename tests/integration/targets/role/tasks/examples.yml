# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Enable authentication
  quorum.etcd.auth:
    endpoints: "{{ setup_etcd_server.client_url }}"
    state: enabled
    password: root-secret

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/role
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='changed') | list == [true, true]
      - run_examples_results[0].permissions.readwrite == ['/app/*']

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[reversed_range] | differences_from_return('modules/role') == []"
