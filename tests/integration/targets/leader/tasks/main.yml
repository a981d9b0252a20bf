# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start a cluster with three members
  ansible.builtin.script:
    cmd: >-
      {{ setup_etcd_script | quote }} start-cluster {{ setup_etcd_server.directory | quote }}
    executable: "{{ ansible_python_interpreter }}"
  register: started

- name: Read the URLs of the cluster
  ansible.builtin.set_fact:
    cluster: "{{ started.stdout | from_json }}"

- name: Run the examples
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/leader
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ cluster.client_urls.infra1 }}"

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='leader.name') | list == ['infra2', 'infra2']
      - run_examples_results[1] is not changed
