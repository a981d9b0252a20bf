# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module cluster_info
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Add a learner that never starts
      quorum.etcd.member:
        name: n2
        peer_urls: "{{ setup_etcd_server.unused_url }}"
      register: added

    - name: Read the state of the cluster in check mode
      quorum.etcd.cluster_info:
      check_mode: true
      register: observed

    - name: Try to wait until all members are healthy
      quorum.etcd.cluster_info:
        wait_for: complete
        wait_timeout: 0
      register: waited
      ignore_errors: true

    - name: Read the state from an endpoint without a server
      quorum.etcd.cluster_info:
        endpoints: "{{ setup_etcd_server.unused_url }}"
      register: unanswered

    - name: Verify the results
      vars:
        roles_by_id: "{{ observed.members | items2dict(key_name='id', value_name='role') }}"
      ansible.builtin.assert:
        that:
          - observed is not changed
          - observed.quorum and observed.healthy and not observed.complete
          - observed.leader.name == 'n1'
          - "roles_by_id == {observed.leader.id: 'leader', added.member.id: 'unstarted'}"
          - waited is failed
          - waited.members | length == 2
          - not unanswered.quorum
          - unanswered.members == []
          - setup_etcd_server.unused_url in unanswered.problems | join(' ')

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
