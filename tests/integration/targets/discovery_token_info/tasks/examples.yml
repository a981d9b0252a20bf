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

- name: Create the token of the first example
  quorum.etcd.discovery_token:
    endpoints: "{{ setup_etcd_server.client_url }}"
    token: 6c007a14875d53d9bf0ef5a6fc0257c8
    size: 3

- name: Create the token of the second example, and register its only member
  ansible.builtin.uri:
    url: "{{ v2_service.tokens_url }}/6c007a14875d53d9bf0ef5a6fc0257c8/{{ item.key }}"
    method: PUT
    body_format: form-urlencoded
    body:
      value: "{{ item.value }}"
    status_code: 201
    use_proxy: false
  loop:
    - {key: _config/size, value: 1}
    - {key: a1, value: "infra1={{ setup_etcd_server.unused_url }}"}

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/discovery_token_info
    run_examples_replacements:
      http://192.0.2.21:2379: "{{ setup_etcd_server.client_url }}"
      https://discovery.etcd.io: "{{ v2_service.tokens_url }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results[0].usable
      - run_examples_results[1].registrations | map(attribute='name') | list == ['infra1']
