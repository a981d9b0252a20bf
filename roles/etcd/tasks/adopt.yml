# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __etcd_facts

- name: Check the names of the variables
  quorum.etcd.validate:
    names_only: true

# The inventory may belong to another tool whose variables have the same names, so this task uses few variables.
- name: Observe the running servers
  quorum.etcd.server_info:
    service: "{{ etcd_service }}"
    any_service: true
    user: "{{ __etcd_user | default(omit, true) }}"
    password: "{{ etcd_auth_password if __etcd_user else omit }}"
    ca_path: "{{ etcd_connect_ca_path | quorum.etcd.typed('text') | default(omit, true) }}"
    client_cert: "{{ etcd_connect_client_cert | quorum.etcd.typed('text') | default(omit, true) }}"
    client_key: "{{ etcd_connect_client_key | quorum.etcd.typed('text') | default(omit, true) }}"
  register: __etcd_observed

- name: Name the hosts whose only server has another unit than etcd_service
  quorum.etcd.show:
    text: >-
      {{ inventory_hostname }}: no server runs as {{ etcd_service }} (etcd_service), so the inventory describes the
      host's only server, {{ __etcd_observed.server.service.name }}.
  when:
    - etcd_service != 'etcd'
    - __etcd_observed.server.service.name | default(etcd_service) != etcd_service

# See status.yml for why this is a separate file.
- name: Write the inventory
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/adopt/write_inventory.yml"
