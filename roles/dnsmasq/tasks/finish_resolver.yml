# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install dnspython
  ansible.builtin.include_tasks: install.yml
  when: __dnsmasq_result.missing is defined

# The options are the module_defaults in resolver.yml.
- name: Configure resolv.conf with the installed packages
  quorum.etcd.resolv_conf:
  register: __dnsmasq_served
  when: __dnsmasq_result.missing is defined

- name: Show the changes
  quorum.etcd.dns_changes:
    results: [__dnsmasq_result, __dnsmasq_served]
    quiet: "{{ __dnsmasq_is_quiet }}"
  register: __dnsmasq_shown
