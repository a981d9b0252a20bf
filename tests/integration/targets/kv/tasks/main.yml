# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module kv
  vars:
    quorum_etcd_endpoints:
      - "{{ setup_etcd_server.client_url }}"
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Write a key in check mode
      quorum.etcd.kv: &blue_key
        key: /app/color
        value: blue
      check_mode: true
      register: checked

    - name: Write the key, although the first endpoint is down
      quorum.etcd.kv:
        <<: *blue_key
        endpoints:
          - "{{ setup_etcd_server.unused_url }}"
          - "{{ setup_etcd_server.client_url }}"
      diff: true
      register: written

    - name: Write the key again
      quorum.etcd.kv: *blue_key
      register: repeated

    - name: Verify that only the second task has written the key, and that its value is hidden
      ansible.builtin.assert:
        that:
          - checked is changed
          - written is changed
          - not written.existed
          - "'/app/color' in written.diff.after"
          - "'blue' not in written.diff | string"
          - repeated is not changed

    - name: Change the value, and show it
      quorum.etcd.kv:
        key: /app/color
        value: green
        show_values: true
      diff: true
      register: updated

    - name: Write a dictionary
      quorum.etcd.kv:
        key: /app/size
        value:
          height: 7

    - name: Verify the values
      ansible.builtin.assert:
        that:
          - updated is changed
          - updated.previous == 'blue'
          - updated.diff.before['/app/color'] == 'blue'
          - updated.diff.after['/app/color'] == 'green'
          - lookup('quorum.etcd.kv', '/app/color') == 'green'
          - lookup('quorum.etcd.kv', '/app/size', format='json').height == 7

    - name: Try to delete the keys with an empty prefix
      quorum.etcd.kv:
        key: ""
        prefix: true
        state: absent
      register: empty_prefix
      ignore_errors: true

    - name: Try to write to an endpoint that is down
      quorum.etcd.kv:
        <<: *blue_key
        endpoints: "{{ setup_etcd_server.unused_url }}"
      register: unreachable
      ignore_errors: true

    - name: Verify that both tasks have failed
      ansible.builtin.assert:
        that:
          - empty_prefix is failed
          - "'all_keys=true' in empty_prefix.remedy"
          - unreachable is failed
          - setup_etcd_server.unused_url in unreachable.msg

    - name: Delete the keys with a prefix
      quorum.etcd.kv:
        key: /app/
        prefix: true
        state: absent
      register: deleted

    - name: Verify that the keys are deleted
      ansible.builtin.assert:
        that:
          - deleted is changed
          - deleted.deleted == ['/app/color', '/app/size']
          - lookup('quorum.etcd.kv', '/app/', prefix=true) == {}

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
