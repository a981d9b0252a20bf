# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Enable authentication
  quorum.etcd.auth:
    endpoints: "{{ setup_etcd_server.client_url }}"
    state: enabled
    password: "{{ vaulted_root_password }}"
    users:
      - name: app
        password: app-secret
        readwrite: [/app/*]

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/auth_info
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"

- name: Verify the result of the example
  ansible.builtin.assert:
    that:
      - accounts is not changed
      - accounts.enabled
      - "accounts.users == [{'name': 'app', 'roles': ['app']}, {'name': 'root', 'roles': ['root']}]"
      - "accounts.roles[0] == {'name': 'app', 'permissions': {'readwrite': ['/app/*']}}"
