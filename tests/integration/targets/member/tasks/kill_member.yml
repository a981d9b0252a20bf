# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Kill the member that the example removes
  ansible.builtin.script:
    cmd: >-
      {{ setup_etcd_script | quote }} kill {{ setup_etcd_server.directory | quote }} infra3
    executable: "{{ ansible_python_interpreter }}"
  when: not run_examples_check_mode
