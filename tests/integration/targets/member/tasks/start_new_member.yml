# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start etcd with the settings that the example has written
  ansible.builtin.script:
    cmd: >-
      {{ setup_etcd_script | quote }} join {{ setup_etcd_server.directory | quote }}
      {{ setup_etcd_server.directory | quote }}/infra4.env
    executable: "{{ ansible_python_interpreter }}"
  when: not run_examples_check_mode
