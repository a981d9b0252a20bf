# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module role
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Create a role in check mode
      quorum.etcd.role: &web_role
        name: web
        permissions:
          read: [/web/*, "[/a, /c)"]
          write: [/log]
      check_mode: true
      register: checked

    - name: Create the role
      quorum.etcd.role: *web_role
      diff: true
      register: created

    - name: Create the role again
      quorum.etcd.role: *web_role
      register: repeated

    - name: Verify that only the second task has created the role
      ansible.builtin.assert:
        that:
          - checked is changed
          - created is changed
          - created.diff.before == {}
          - created.diff.after.web == checked.permissions
          - repeated is not changed

    - name: Append a permission
      quorum.etcd.role:
        name: web
        permissions:
          read: [/log]
        append: true
      register: appended

    - name: Replace the permissions
      quorum.etcd.role:
        name: web
        permissions:
          read: ["*"]
      diff: true
      register: replaced

    - name: Try to grant a range whose end is before its start
      quorum.etcd.role:
        name: web
        permissions:
          read: ["[/c, /a)"]
      register: reversed_range
      ignore_errors: true

    - name: Remove the role
      quorum.etcd.role: &absent_role
        name: web
        state: absent
      diff: true
      register: removed

    - name: Remove the role again
      quorum.etcd.role: *absent_role
      register: removed_again

    - name: Verify the permissions that each task has left
      ansible.builtin.assert:
        that:
          - appended is changed
          - replaced is changed
          - "replaced.diff.before.web == {'read': ['/web/*', '[/a, /c)'], 'readwrite': ['/log']}"
          - reversed_range is failed
          - "'[/c, /a)' in reversed_range.msg"
          - removed is changed
          - "removed.diff.before.web == {'read': ['*']}"
          - removed_again is not changed

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
