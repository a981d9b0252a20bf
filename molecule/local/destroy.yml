# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Destroy
  hosts: etcd[0]
  gather_facts: false
  tasks:
    - name: Stop the members, if there are any
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, tests.tools.demo, stop, "{{ etcd_procfile_dir }}"]
        chdir: "{{ lab_checkout }}"
      register: stop
      changed_when: stop.stdout | length > 0

    - name: Remove the files of the members
      ansible.builtin.file:
        path: "{{ etcd_procfile_dir }}"
        state: absent
