# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the module snapshot_info
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: "{{ setup_etcd_server.client_url }}"
  block:
    - name: Take a snapshot
      quorum.etcd.snapshot:
        path: &backups "{{ setup_etcd_server.directory }}/backups"
      register: taken

    - name: List and verify the snapshots in check mode
      quorum.etcd.snapshot_info:
        path: *backups
        verify: true
      check_mode: true
      register: listed

    - name: Verify that the snapshot is listed as intact
      ansible.builtin.assert:
        that:
          - listed is not changed
          - listed.snapshots == [taken.snapshot]
          - listed.damaged == []

    - name: Damage the snapshot
      ansible.builtin.command:
        argv: [dd, "of={{ taken.snapshot.path }}", bs=1, seek=5000, conv=notrunc]
        stdin: damage
      changed_when: true

    - name: Try to verify the damaged snapshot
      quorum.etcd.snapshot_info:
        path: *backups
        verify: true
      register: damaged
      ignore_errors: true

    - name: Truncate the snapshot
      ansible.builtin.command:
        argv: [truncate, --size=-1, "{{ taken.snapshot.path }}"]
      changed_when: true

    - name: List the snapshots again
      quorum.etcd.snapshot_info:
        path: *backups
      register: truncated

    - name: Verify that the damage is found, and that a file of another size is no snapshot
      ansible.builtin.assert:
        that:
          - damaged is failed
          - damaged.damaged == [taken.snapshot.path]
          - truncated.snapshots == []

- name: Test the examples
  ansible.builtin.import_tasks: examples.yml
  tags: [soak]
