# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# ansible-test also runs handlers after a task has failed.
- name: Stop etcd
  ansible.builtin.script:
    cmd: etcd_server.py stop {{ setup_etcd_server.directory | quote }}
    executable: "{{ ansible_python_interpreter }}"
