# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the running cluster
  hosts: etcd
  gather_facts: false
  tasks:
    - name: Check the health of the member
      ansible.builtin.command:
        argv:
          - "{{ etcd_procfile_dir }}/{{ inventory_hostname }}/release/etcdctl"
          - --endpoints=127.0.0.1:{{ etcd_client_port }}
          - endpoint
          - health
      changed_when: false

    - name: Find data that other users can read
      ansible.builtin.command:
        argv: [find, "{{ etcd_procfile_dir }}", -path, "*/data/*", -perm, /077]
      run_once: true
      register: readable
      changed_when: false
      failed_when: readable.rc != 0 or readable.stdout | length > 0

- name: Stop the cluster
  ansible.builtin.import_playbook: quorum.etcd.stop
  vars:
    etcd_stop: true

- name: Verify the stopped cluster
  hosts: etcd[0]
  gather_facts: false
  tasks:
    - name: Find runners and servers that still work in the Procfile's directory
      ansible.builtin.command:
        argv: [find, /proc, -maxdepth, 2, -name, cwd, -lname, "{{ etcd_procfile_dir | realpath }}"]
      register: leftover
      changed_when: false
      # find also fails for each process that this user may not inspect.
      failed_when: leftover.stdout | length > 0
