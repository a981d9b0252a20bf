# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module member
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Add a learner in check mode
      quorum.etcd.member: &learner
        name: n2
        peer_urls: "{{ setup_etcd_server.unused_url }}"
      check_mode: true
      diff: true
      register: checked

    - name: Add the learner
      quorum.etcd.member: *learner
      register: added

    - name: Add the learner again
      quorum.etcd.member: *learner
      register: repeated

    - name: Verify that only the second task has added the learner
      ansible.builtin.assert:
        that:
          - checked is changed
          - checked.member.id == ''
          - checked.diff.before.members | length == 1
          - checked.diff.after.members | length == 2
          - added is changed
          - added.member.is_learner and not added.member.started
          - "'n2=' ~ setup_etcd_server.unused_url in added.initial_cluster"
          - repeated is not changed
          - repeated.member == added.member

    - name: Try to promote the learner, which has never started
      quorum.etcd.member:
        <<: *learner
        state: voter
        wait_timeout: 0
      register: promoted
      ignore_errors: true

    - name: Try to remove the only voter
      quorum.etcd.member:
        peer_urls: "{{ setup_etcd_server.peer_url }}"
        state: absent
      register: only_voter
      ignore_errors: true

    - name: Remove the learner by its ID
      quorum.etcd.member: &absent_learner
        id: "{{ added.member.id }}"
        state: absent
      diff: true
      register: removed

    - name: Remove the learner again
      quorum.etcd.member: *absent_learner
      register: removed_again

    - name: Verify that the failed tasks have changed nothing, and that the learner is removed
      ansible.builtin.assert:
        that:
          - promoted is failed
          - added.member.id in promoted.msg
          - only_voter is failed
          - "'n1' in only_voter.msg"
          - removed is changed
          - removed.diff.before.members | map(attribute='is_learner') | sort == [false, true]
          - removed_again is not changed
          - removed_again.members | map(attribute='name') | list == ['n1']

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
