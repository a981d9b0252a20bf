# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Includes find/dns.yml or find/discovery.yml, which also take the turn. Hosts of other clusters may have another kind
# of step in the same turn, and take it directly.
- name: Start the members of a new cluster
  ansible.builtin.include_tasks: >-
    {{ role_path }}/tasks/{{ 'find/' ~ __etcd_bootstrap if __etcd_finds else 'carry_out/turn_together' }}.yml
  vars:
    __etcd_first_start: "{{ __etcd_step.action | default('') == 'bootstrap' }}"
    __etcd_finds: "{{ __etcd_first_start and __etcd_bootstrap != 'static' }}"
