# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write keys
  quorum.etcd.kv:
    endpoints: "{{ setup_etcd_server.client_url }}"
    key: "{{ item.key }}"
    value: "{{ item.value }}"
    base64: "{{ item.base64 | default(false) }}"
  loop:
    - {key: /app/color, value: blue}
    - {key: /app/size, value: {height: 7}}
    - {key: /bytes, value: /wA=, base64: true}

- name: Test the lookup, with a template in its variable
  vars:
    quorum_etcd_endpoints:
      - "{{ setup_etcd_server.client_url }}"
  block:
    - name: Verify the values in each format
      ansible.builtin.assert:
        that:
          - lookup('quorum.etcd.kv', '/app/color') == 'blue'
          - lookup('quorum.etcd.kv', '/app/size', format='json').height == 7
          - lookup('quorum.etcd.kv', '/bytes', format='base64') == '/wA='
          - lookup('quorum.etcd.kv', '/app/', prefix=true)['/app/color'] == 'blue'
          - lookup('quorum.etcd.kv', '/missing', default='none') == 'none'

    - name: Try to read a missing key
      ansible.builtin.debug:
        msg: "{{ lookup('quorum.etcd.kv', '/missing') }}"
      register: missing
      ignore_errors: true

    - name: Try to read a binary value as text
      ansible.builtin.debug:
        msg: "{{ lookup('quorum.etcd.kv', '/bytes') }}"
      register: binary
      ignore_errors: true

    - name: Verify that both lookups have failed
      ansible.builtin.assert:
        that:
          - missing is failed
          - "'/missing' in missing.msg"
          - binary is failed
          - "'base64' in binary.msg"

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
