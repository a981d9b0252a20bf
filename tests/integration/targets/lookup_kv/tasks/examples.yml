# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: lookup/kv
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ setup_etcd_server.client_url }}"
      app.conf.j2: "{{ ansible_parent_role_paths[0] }}/templates/app.conf.j2"
      /etc/app.conf: "{{ setup_etcd_server.directory }}/app.conf"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - lookup('ansible.builtin.file', setup_etcd_server.directory ~ '/app.conf') == 'blue'
