# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module snapshot
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Take a snapshot in check mode
      quorum.etcd.snapshot:
        path: &backups "{{ setup_etcd_server.directory }}/backups"
      check_mode: true
      register: checked

    - name: Try to take a snapshot with an invalid retention period
      quorum.etcd.snapshot:
        path: *backups
        keep: forever
      register: invalid_retention
      ignore_errors: true

    - name: Take a snapshot, and copy it to the controller
      quorum.etcd.snapshot:
        path: *backups
        cluster: main
        fetch: "{{ setup_etcd_server.directory }}/fetched"
      register: taken

    - name: Verify that only the third task has taken a snapshot
      ansible.builtin.assert:
        that:
          - checked is changed
          - invalid_retention is failed
          - "'forever' in invalid_retention.msg"
          - taken is changed
          - taken.snapshot.proven
          - taken.snapshot.cluster == 'main'
          - taken.snapshot.member == 'n1'
          - query('ansible.builtin.fileglob', taken.snapshot.path | dirname ~ '/*.db') == [taken.snapshot.path]
          - taken.fetched is file
          - (lookup('ansible.builtin.file', taken.fetched ~ '.json') | from_json).size == taken.snapshot.size

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
