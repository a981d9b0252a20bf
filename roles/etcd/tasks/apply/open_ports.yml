# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The host reports the name of its firewall, so the name must not become part of a path.
- name: Open the ports in the firewall
  ansible.builtin.include_tasks:
    file: "{{ role_path }}/tasks/install/{{ 'ufw' if __etcd_closed.firewall == 'ufw' else 'firewalld' }}.yml"
  vars:
    __etcd_closed: "{{ __etcd_plan.tasks.open_ports.options }}"
  when: "'open_ports' in __etcd_due_tasks"
