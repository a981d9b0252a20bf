# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __dnsmasq_facts

- name: Validate the variables, and list the names
  quorum.etcd.dns_names:
  register: __dnsmasq_names

- name: Configure resolv.conf
  module_defaults:
    quorum.etcd.resolv_conf: >-
      {{ __dnsmasq_resolv_conf | combine({'state': __dnsmasq_state, 'usage': __dnsmasq_usage}) }}
  block:
    - name: Configure resolv.conf
      quorum.etcd.resolv_conf:
      register: __dnsmasq_result
      failed_when: __dnsmasq_result is failed and __dnsmasq_result.missing is not defined

    - name: Install packages, and show the changes
      ansible.builtin.include_tasks: finish_resolver.yml
      register: __dnsmasq_shown  # discards the changes of the role's previous run on this host
      when: __dnsmasq_result is changed or __dnsmasq_result.missing is defined
