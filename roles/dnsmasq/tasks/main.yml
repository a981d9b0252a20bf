# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the variables
  quorum.etcd.validate:
  register: __dnsmasq_task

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
      hosts: "{{ __dnsmasq_hosts if dnsmasq_addresses == 'hosts-file' else '' }}"
      hosts_file: "{{ dnsmasq_hosts_file }}"
      resolv_conf: "{{ __dnsmasq_resolv_conf if dnsmasq_manage_resolv_conf | bool else omit }}"
      usage: "{{ __dnsmasq_usage }}"
  block:
    - name: Serve the records
      quorum.etcd.dnsmasq:
      register: __dnsmasq_result
      failed_when: __dnsmasq_result is failed and __dnsmasq_result.missing is not defined

    - name: Install missing packages
      ansible.builtin.include_tasks: install.yml
      when: __dnsmasq_result.missing is defined

    - name: Serve the records with the installed packages
      quorum.etcd.dnsmasq:
      register: __dnsmasq_served
      when: __dnsmasq_result.missing is defined

- name: Show the changes
  quorum.etcd.dns_changes:
    results: [__dnsmasq_result, __dnsmasq_served]
    closed_port: "{{ dnsmasq_port | int if __dnsmasq_opens_port else 0 }}"
    quiet: "{{ __dnsmasq_is_quiet }}"
  register: __dnsmasq_shown
  when: __dnsmasq_result is changed or __dnsmasq_result.missing is defined or __dnsmasq_opens_port

# ufw.yml or firewalld.yml
- name: Open the port in the firewall
  ansible.builtin.include_tasks:
    file: "{{ 'ufw' if __dnsmasq_firewall.name == 'ufw' else 'firewalld' }}.yml"
  when: __dnsmasq_opens_port
