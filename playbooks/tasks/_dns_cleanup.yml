# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the changed members
  ansible.builtin.include_role:
    name: quorum.etcd.etcd
    rolespec_validate: false
    tasks_from: observe
  when: inventory_hostname in __site_dns.hosts_to_observe

- name: Plan the cleanup
  quorum.etcd.dns_plan:
    stage: cleanup
  register: __site_dns
  run_once: true

- name: Remove the resolver settings that members no longer need
  ansible.builtin.import_tasks: _dns_resolvers.yml

# The lookup dns_usage reads this result.
- name: Read the nameservers that the member uses
  quorum.etcd.resolv_conf_info:
  register: __site_resolver
  when: inventory_hostname in __site_dns.resolvers_to_read

- name: Update the records
  ansible.builtin.import_tasks: _dns_records.yml

- name: Report the changes to DNS
  quorum.etcd.dns_plan:
    stage: done
  register: __site_dns
  run_once: true
