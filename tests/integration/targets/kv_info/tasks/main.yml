# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module kv_info
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Write keys
      quorum.etcd.kv:
        key: "{{ item.key }}"
        value: "{{ item.value }}"
      loop:
        - {key: /app/color, value: blue}
        - {key: /app/size, value: {height: 7}}

    - name: Read the keys with a prefix in check mode
      quorum.etcd.kv_info:
        key: /app/
        prefix: true
      check_mode: true
      register: listed

    - name: Read a key as JSON
      quorum.etcd.kv_info:
        key: /app/size
        format: json
      register: parsed

    - name: Try to read an empty key
      quorum.etcd.kv_info:
        key: ""
      register: empty_key
      ignore_errors: true

    - name: Verify the results
      ansible.builtin.assert:
        that:
          - listed is not changed
          - listed.kvs | map(attribute='key') | list == ['/app/color', '/app/size']
          - listed.kvs[0].value == 'blue'
          - parsed.kvs[0].value.height == 7
          - empty_key is failed
          - "'prefix=true' in empty_key.remedy"

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
