# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The members find each other by registering under one token at a discovery service.
- name: Start the members with discovery
  module_defaults:
    quorum.etcd.discovery_token:
      protocol: "{{ __etcd_plan.desired.discovery }}"
      endpoints: "{{ __etcd_plan.spec.discovery_endpoints }}"
      user: "{{ __etcd_plan.spec.discovery_user | default(omit, true) }}"
      password: "{{ etcd_discovery_password | default(omit, true) }}"
      ca_path: "{{ __etcd_plan.spec.discovery_ca_path | default(omit, true) }}"
      client_cert: "{{ __etcd_plan.spec.discovery_client_cert | default(omit, true) }}"
      client_key: "{{ __etcd_plan.spec.discovery_client_key | default(omit, true) }}"
  block:
    # In check mode, the discovery service may not exist yet.
    - name: Create the discovery token
      quorum.etcd.discovery_token:
        token: "{{ __etcd_public_token if __etcd_plan.desired.discovery == 'public' else __etcd_step.token }}"
        size: "{{ __etcd_step.hosts | length }}"
      vars:
        __etcd_public_token: "{{ __etcd_plan.spec.token | default(omit, true) }}"
      register: __etcd_token
      when:
        - __etcd_step.first == inventory_hostname
        - not ansible_check_mode

    - name: Start the members
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/apply/turn_together.yml"
  always:
    # Runs even after a failure, because a token can only be used once.
    - name: Remove the discovery token
      quorum.etcd.discovery_token:
        state: absent
        token: "{{ __etcd_step.token }}"
      register: __etcd_removed_token
      when:
        - __etcd_step.first == inventory_hostname
        - __etcd_plan.desired.discovery != 'public'
        - __etcd_token.environment | default({}) | length > 0
