# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module user
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Enable authentication, without which etcd cannot check passwords
      quorum.etcd.auth:
        state: enabled
        password: root-secret
        users:
          - name: app
            password: app-secret

    - name: Manage users as root
      module_defaults:
        quorum.etcd.user:
          login_user: root
          login_password: root-secret
      block:
        - name: Create a user in check mode
          quorum.etcd.user: &operator
            name: operator
            password: first-secret
            roles: [root]
          check_mode: true
          register: checked

        - name: Create the user
          quorum.etcd.user: *operator
          diff: true
          register: created

        - name: Create the user again, with its own login
          quorum.etcd.user:
            <<: *operator
            login_user: operator
            login_password: first-secret
          register: repeated

        - name: Change the password, and append a role
          quorum.etcd.user:
            name: operator
            password: second-secret
            roles: [app]
            append: true
          diff: true
          register: updated

        - name: Verify the changes, and that the results contain no password
          ansible.builtin.assert:
            that:
              - checked is changed
              - created is changed
              - created.diff.before == {}
              - created.diff.after.operator.roles == ['root']
              - repeated is not changed
              - updated is changed
              - updated.roles == ['app', 'root']
              - updated.diff.after.operator.password == 'changed'
              - "'secret' not in [checked, created, repeated, updated] | string"

        - name: Try to revoke the role root from the user that is logged in
          quorum.etcd.user:
            name: operator
            roles: [app]
            login_user: operator
            login_password: second-secret
          register: own_role
          ignore_errors: true

        - name: Try to create a user with a missing role
          quorum.etcd.user:
            name: incomplete
            password: other-secret
            roles: [app, nowhere]
          register: missing_role
          ignore_errors: true

        - name: Remove the users
          quorum.etcd.user:
            name: "{{ item }}"
            state: absent
          loop: [operator, incomplete]
          diff: true
          register: removed

        - name: Verify that the failed tasks have changed nothing
          ansible.builtin.assert:
            that:
              - own_role is failed
              - "'operator' in own_role.msg and 'root' in own_role.msg"
              - removed.results[0] is changed
              - removed.results[0].diff.before.operator.roles == ['app', 'root']
              - missing_role is failed
              - "'nowhere' in missing_role.msg"
              - removed.results[1] is not changed

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
