# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module discovery_token
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Create a token in check mode
      quorum.etcd.discovery_token:
        size: 2
      check_mode: true
      register: checked

    - name: Create a token
      quorum.etcd.discovery_token:
        size: 2
      diff: true
      register: created

    - name: Create the same token again
      quorum.etcd.discovery_token:
        token: "{{ created.token }}"
        size: 2
      register: repeated

    - name: Verify that only the second task has created a token
      ansible.builtin.assert:
        that:
          - checked is changed
          - checked.token == ''
          - checked.environment == {}
          - created is changed
          - created.diff.before == {}
          - "created.diff.after == {'token': created.token, 'size': 2}"
          - created.environment.ETCD_DISCOVERY_TOKEN == created.token
          - repeated is not changed
          - repeated.environment == created.environment

    - name: Change the size of the token
      quorum.etcd.discovery_token:
        token: "{{ created.token }}"
        size: 3
      diff: true
      register: resized

    - name: Try to set an invalid size
      quorum.etcd.discovery_token:
        token: "{{ created.token }}"
        size: 0
      register: invalid_size
      ignore_errors: true

    - name: Remove the token in check mode
      quorum.etcd.discovery_token: &absent_token
        token: "{{ created.token }}"
        state: absent
      check_mode: true
      register: checked_removal

    - name: Remove the token
      quorum.etcd.discovery_token: *absent_token
      diff: true
      register: removed

    - name: Remove the token again
      quorum.etcd.discovery_token: *absent_token
      register: removed_again

    - name: Verify that the token had its new size until it was removed
      ansible.builtin.assert:
        that:
          - resized is changed
          - resized.diff.before.size == 2
          - invalid_size is failed
          - "'size' in invalid_size.msg"
          - checked_removal is changed
          - removed is changed
          - removed.diff.before.size == 3
          - removed_again is not changed

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
