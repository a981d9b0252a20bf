# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Return the member
  vars:
    __etcd_operation: unadopt
  block:
    - name: Gather the facts that the variables use
      quorum.etcd.needed_facts:
      register: __etcd_facts

    - name: Return the server to its previous unit
      quorum.etcd.server_state:
        state: unadopted
        hosts: "{{ __etcd_hosts }}"
      register: __etcd_returned
      check_mode: "{{ ansible_check_mode or __etcd_only_checks | default(false) }}"
      changed_when: __etcd_returned is changed and not __etcd_only_checks | default(false)

    - name: Name the hosts that have no managed server
      quorum.etcd.show:
        text: >-
          {{ inventory_hostname }}: nothing to return, because the collection has no files in {{ etcd_config_dir }}.
          Unless the server was already returned, correct etcd_service and etcd_config_dir.
      when:
        - not __etcd_only_checks | default(false)
        - __etcd_returned is not changed
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: summarize.yml
      # The playbook returns one member in each batch.
      when: >-
        ansible_play_hosts != ansible_play_hosts_all
        or (inventory_hostname == ansible_play_hosts_all | last and not __etcd_only_checks | default(false))
