# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the examples with another default directory
  module_defaults:
    quorum.etcd.snapshot_info:
      path: "{{ setup_etcd_server.directory }}/examples"
  block:
    - name: Take an intact snapshot
      quorum.etcd.snapshot:
        endpoints: "{{ setup_etcd_server.client_url }}"
        path: "{{ setup_etcd_server.directory }}/examples"
      register: intact

    - name: Run the examples
      ansible.builtin.include_role:
        name: run_examples
      vars:
        run_examples_plugin: modules/snapshot_info
        run_examples_never_returned: [msg]

- name: Verify the results of the examples
  ansible.builtin.assert:
    that:
      - run_examples_results[0].snapshots == [intact.snapshot]

- name: Compare the result of a failure with RETURN
  ansible.builtin.assert:
    that:
      - "[damaged] | differences_from_return('modules/snapshot_info') == []"
