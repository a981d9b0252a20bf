# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module discovery_token_info
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Read a token that does not exist
      quorum.etcd.discovery_token_info:
        token: production
      register: missing

    - name: Create the token
      quorum.etcd.discovery_token:
        token: production
        size: 3

    - name: Read the token in check mode
      quorum.etcd.discovery_token_info:
        token: production
      check_mode: true
      register: existing

    - name: Verify the results
      ansible.builtin.assert:
        that:
          - not missing.exists and not missing.usable
          - missing.problem != ''
          - existing is not changed
          - existing.exists and existing.usable and not existing.full
          - existing.size == 3
          - existing.registrations == []
          - existing.problem == ''

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
