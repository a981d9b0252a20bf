# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module auth
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Try to enable authentication without a password
      quorum.etcd.auth:
        state: enabled
      register: without_password
      ignore_errors: true

    - name: Enable authentication in check mode
      quorum.etcd.auth: &enabled
        state: enabled
        password: first-secret
        users:
          - name: app
            password: app-secret
            readwrite: [/app/*]
      check_mode: true
      register: checked

    - name: Enable authentication
      quorum.etcd.auth: *enabled
      diff: true
      register: enabled

    - name: Enable authentication again
      quorum.etcd.auth: *enabled
      register: repeated

    - name: Verify that only the third task has enabled authentication
      ansible.builtin.assert:
        that:
          - without_password is failed
          - "'password' in without_password.remedy"
          - checked is changed
          - enabled is changed
          - enabled.enabled and not enabled.was_enabled
          - enabled.diff.after.app.readwrite == ['/app/*']
          - repeated is not changed
          - repeated.was_enabled
          - "'secret' not in [checked, enabled, repeated] | string"

    - name: Change the password of root
      quorum.etcd.auth:
        password: first-secret
        new_password: second-secret
      register: new_password

    - name: Try to disable authentication with the previous password
      quorum.etcd.auth:
        state: disabled
        password: first-secret
      register: previous_password
      ignore_errors: true

    - name: Disable authentication, and remove the user
      quorum.etcd.auth:
        state: disabled
        password: second-secret
        users:
          - name: app
            state: absent
      diff: true
      register: disabled

    - name: Read the state without a login
      quorum.etcd.auth:
      register: final

    - name: Verify that only the new password has disabled authentication
      ansible.builtin.assert:
        that:
          - new_password is changed
          - previous_password is failed
          - disabled is changed
          - disabled.was_enabled
          - "'app' in disabled.diff.before and 'app' not in disabled.diff.after"
          - final is not changed
          - not final.enabled

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
