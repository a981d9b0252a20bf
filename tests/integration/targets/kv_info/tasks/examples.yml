# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the keys of the examples of kv
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/kv
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"
    run_examples_skipped: [Delete all keys of an application, Delete every key of a cluster]
    run_examples_never_returned: [count, deleted, previous, value]

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/kv_info
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - >-
        settings.kvs | map(attribute='key') | list
        == ['/app/color', '/app/deployments', '/app/limits', '/app/port', '/app/replicas', '/app/size']
      - logo.kvs[0].value == '/wA='

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[empty_key] | differences_from_return('modules/kv_info') == []"
