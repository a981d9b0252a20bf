# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the learner
  quorum.etcd.member:
    endpoints: "{{ setup_etcd_server.client_url }}"
    id: "{{ added.member.id }}"
    state: absent

- name: Run the examples on a server that requires a client certificate
  module_defaults:
    quorum.etcd.cluster_info:
      client_cert: "{{ setup_etcd_server.certificate }}"
      client_key: "{{ setup_etcd_server.key }}"
  block:
    - name: Run the examples
      ansible.builtin.include_role:
        name: run_examples
      vars:
        run_examples_plugin: modules/cluster_info
        run_examples_replacements:
          http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"
          https://192.0.2.11:2379: "{{ setup_etcd_server.tls_url }}"
          https://192.0.2.12:2379: "{{ setup_etcd_server.tls_url }}"
          /etc/etcd/pki/ca.crt: "{{ setup_etcd_server.certificate }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - etcd.leader.name == 'n1'
      - run_examples_results[1].complete

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[waited] | differences_from_return('modules/cluster_info') == []"
