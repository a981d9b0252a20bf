# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install missing packages
  ansible.builtin.include_tasks: install.yml
  when: __dnsmasq_result.missing is defined

# The options are the module_defaults in main.yml.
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

- name: Open the port in the firewall
  ansible.builtin.include_tasks:
    file: "{{ 'ufw.yml' if __dnsmasq_firewall.name == 'ufw' else 'firewalld.yml' }}"
  when: __dnsmasq_opens_port
