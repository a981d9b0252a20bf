# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __dnsmasq_facts

- name: Validate the variables, and render the records
  quorum.etcd.dns_names:
    render: __dnsmasq_records
  register: __dnsmasq_names

- name: Serve the records
  module_defaults:
    quorum.etcd.dnsmasq:
      state: "{{ dnsmasq_state }}"
      records: "{{ lookup('ansible.builtin.template', 'shared.conf.j2') }}"
      config: "{{ lookup('ansible.builtin.template', 'dnsmasq.conf.j2') }}"
      config_path: "{{ dnsmasq_config }}"
      unit: "{{ lookup('ansible.builtin.template', 'dnsmasq.service.j2') }}"
      service: "{{ dnsmasq_service }}"
      port: "{{ dnsmasq_port }}"
      listen_addresses: "{{ dnsmasq_listen_addresses | quorum.etcd.typed('list') }}"
      upstream: "{{ dnsmasq_upstream | quorum.etcd.typed('list') }}"
      hosts: "{{ __dnsmasq_names.hosts if dnsmasq_addresses == 'hosts-file' else '' }}"
      hosts_file: "{{ dnsmasq_hosts_file }}"
      resolv_conf: "{{ __dnsmasq_resolv_conf if dnsmasq_manage_resolv_conf | bool else omit }}"
      usage: "{{ __dnsmasq_usage }}"
  block:
    - name: Serve the records
      quorum.etcd.dnsmasq:
      register: __dnsmasq_result
      failed_when: __dnsmasq_result is failed and __dnsmasq_result.missing is not defined

    - name: Install packages, show the changes, and open the port
      ansible.builtin.include_tasks: finish_server.yml
      register: __dnsmasq_shown  # discards the changes of the role's previous run on this host
      when: __dnsmasq_result is changed or __dnsmasq_result.missing is defined or __dnsmasq_opens_port
