# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start a v2 discovery service and a public service
  ansible.builtin.script:
    cmd: >-
      {{ setup_etcd_script | quote }} start-v2-discovery {{ setup_etcd_server.directory | quote }}
      {{ setup_etcd_v2_binary | quote }}
    executable: "{{ ansible_python_interpreter }}"
  register: services

- name: Read the URLs of the services
  ansible.builtin.set_fact:
    v2_service: "{{ services.stdout | from_json }}"

- name: Create the user root, without enabling authentication
  quorum.etcd.user:
    endpoints: "{{ setup_etcd_server.client_url }}"
    name: root
    password: root-secret

- name: Run the examples in check mode, and then for real
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/discovery_token
    run_examples_replacements:
      http://192.0.2.21:2379: "{{ setup_etcd_server.client_url }}"
      http://192.0.2.22:2379: "{{ v2_service.client_url }}"
      https://discovery.etcd.io: "{{ v2_service.public_url }}"
    run_examples_check_mode: "{{ is_dry_run }}"
  loop: [true, false]
  loop_control:
    loop_var: is_dry_run

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='changed') | list == [true, true, true, true]
      - run_examples_results | map(attribute='size') | list == [3, 5, 3, none]
      - run_examples_results | map(attribute='usable') | list == [true, true, true, false]

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[invalid_size] | differences_from_return('modules/discovery_token') == []"
