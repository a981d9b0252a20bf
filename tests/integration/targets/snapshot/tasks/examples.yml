# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the examples with another default directory
  module_defaults:
    quorum.etcd.snapshot:
      path: "{{ setup_etcd_server.directory }}/examples"
  block:
    - name: Run the examples
      ansible.builtin.include_role:
        name: run_examples
      vars:
        run_examples_plugin: modules/snapshot
        run_examples_replacements:
          http://127.0.0.1:2379: "{{ setup_etcd_server.client_url }}"
          https://etcd1.example.com:2379: "{{ setup_etcd_server.tls_url }}"
          /etc/app/ca.crt: "{{ setup_etcd_server.certificate }}"
          /etc/app/client.crt: "{{ setup_etcd_server.certificate }}"
          /etc/app/client.key: "{{ setup_etcd_server.key }}"
          backups: "{{ setup_etcd_server.directory }}/fetched"
        # This example needs a WAL archive. tests/integration/point_in_time/test_moments.py tests such snapshots.
        run_examples_skipped: [Build a snapshot of a point in time]

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results[0].fetched is file
      - run_examples_results | map(attribute='snapshot.proven') | list == [true, true]

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[invalid_retention] | differences_from_return('modules/snapshot') == []"
