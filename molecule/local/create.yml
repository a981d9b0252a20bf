# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create
  hosts: etcd[0]
  gather_facts: false
  tasks:
    - name: Install honcho in .venv and link the collection into .cache, as "make demo" does
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, tests.tools.demo, prepare]
        chdir: "{{ lab_checkout }}"
      changed_when: true
      when: not lookup('env', 'QUORUM_ETCD_LAB_PREPARED')
