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

- name: Read the IDs of the members
  quorum.etcd.cluster_info:
    endpoints: "{{ cluster.client_urls.infra1 }}"
  register: observed

- name: Run the examples in check mode, and then for real
  ansible.builtin.include_role:
    name: run_examples
  vars:
    run_examples_plugin: modules/member
    run_examples_replacements:
      http://192.0.2.11:2379: "{{ cluster.client_urls.infra1 }}"
      http://192.0.2.12:2379: "{{ cluster.client_urls.infra2 }}"
      http://192.0.2.14:2379: "{{ cluster.unused_urls[0] }}"
      http://192.0.2.14:2380: "{{ cluster.unused_urls[1] }}"
      http://192.0.2.23:2380: "{{ cluster.unused_urls[2] }}"
      /etc/default/etcd: "{{ setup_etcd_server.directory }}/infra4.env"
      91bc3c398fb3c146: "{{ ids.infra2 }}"
    run_examples_preparations:
      Promote the member once it is running and has caught up: "{{ own_tasks }}/start_new_member.yml"
      Remove a failed member: "{{ own_tasks }}/kill_member.yml"
    run_examples_check_mode: "{{ is_dry_run }}"
  loop: [true, false]
  loop_control:
    loop_var: is_dry_run

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results | map(attribute='changed') | list == [true, true, true, true]
      - run_examples_results[1].member.name == 'infra4'
      - not run_examples_results[1].member.is_learner
      - run_examples_results[2].members | map(attribute='name') | sort == ['infra1', 'infra2', 'infra4']
      - run_examples_results[3].member.peer_urls == [cluster.unused_urls[2]]

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[only_voter] | differences_from_return('modules/member') == []"
