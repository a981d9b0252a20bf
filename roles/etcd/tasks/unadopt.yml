# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Return the member
  vars:
    __etcd_operation: unadopt
  block:
    - name: Check the names of the variables
      quorum.etcd.validate:
        names_only: true
        consenting_hosts: "{{ __etcd_hosts }}"
      register: __etcd_task

    - name: Return the server to its previous unit
      quorum.etcd.server:
        state: unadopted
        service: "{{ etcd_service }}"
        deployment: "{{ etcd_deployment }}"
        config_dir: "{{ etcd_config_dir }}"
        data_dir: "{{ __etcd_data_dir }}"
        release_dir: "{{ etcd_release_dir }}"
        procfile_dir: "{{ etcd_procfile_dir | default(omit, true) }}"
        owner: "{{ etcd_user }}"
        group: "{{ etcd_group }}"
        allow_downtime: "{{ __etcd_task.allow_downtime }}"
        verify_ports: "{{ etcd_verify_ports }}"
        gate_timeout: "{{ etcd_gate_timeout }}"
        start_timeout: "{{ etcd_start_timeout }}"
        user: "{{ __etcd_user | default(omit, true) }}"
        password: "{{ etcd_auth_password if __etcd_user else omit }}"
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
