# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start etcd
  ansible.builtin.script:
    cmd: etcd_server.py start
    executable: "{{ ansible_python_interpreter }}"
  register: setup_etcd_output
  notify: Stop etcd

- name: Provide the URLs and the temporary directory of the server
  ansible.builtin.set_fact:
    setup_etcd_server: "{{ setup_etcd_output.stdout | from_json }}"
    setup_etcd_script: "{{ role_path }}/files/etcd_server.py"
