# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the role of the application
  quorum.etcd.role:
    endpoints: "{{ setup_etcd_server.client_url }}"
    user: root
    password: root-secret
    name: app

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/user
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"
      https://192.0.2.11:2379: "{{ setup_etcd_server.tls_url }}"
      /root/pki/ca.crt: "{{ setup_etcd_server.certificate }}"
      /root/pki/root.crt: "{{ setup_etcd_server.certificate }}"
      /root/pki/root.key: "{{ setup_etcd_server.key }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='roles') | list == [['app'], ['root'], ['root']]
