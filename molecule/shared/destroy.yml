# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Destroy
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Remove the test hosts, if there are any
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ lookup('env', 'MOLECULE_PROJECT_DIRECTORY') }}/tests/lab/hosts"
          - down
          - --unless-in-use
          - "{{ lookup('env', 'MOLECULE_SCENARIO_NAME') }}"
      changed_when: true

    # Otherwise, the next converge refuses to replace the lost cluster with an empty cluster.
    - name: Remove the controller's records, CAs and backups of the clusters
      ansible.builtin.file:
        path: "{{ lookup('env', 'MOLECULE_SCENARIO_DIRECTORY') }}/.etcd"
        state: absent
