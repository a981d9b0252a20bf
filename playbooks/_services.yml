# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Sets up DNS and the discovery services, which members need to find each other, and then the clusters. Records,
# nameservers and resolver settings that members may still use are only removed by the last two plays.
---
# The SRV record names depend on whether the members serve http or https.
- name: Observe clusters with DNS records
  hosts: >-
    {{ groups['etcd'] | default([])
    if lookup('quorum.etcd.required_group', 'etcd',
    instead=['dns', 'etcd_dnsmasq', 'etcd_discovery', etcd_dns_group | default('') | string])
    and query('quorum.etcd.dns_hosts') else [] }}
  gather_facts: false
  tasks:
    - name: Observe the members
      ansible.builtin.include_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
        tasks_from: observe
      vars:
        __etcd_installs_client: true
      when: etcd_bootstrap | default('static') == 'dns'

- name: Serve DNS records for etcd
  hosts: "{{ query('quorum.etcd.dns_hosts') }}"
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    # If --limit excludes all members, the keyword hosts cannot read host variables, and selects the whole group dns.
    - name: Leave out nameservers that do not serve etcd
      ansible.builtin.meta: end_host
      when: inventory_hostname not in __site_dns_hosts
      tags: always

    - name: Configure dnsmasq
      ansible.builtin.include_role:
        name: quorum.etcd.dnsmasq
        rolespec_validate: false
      vars:
        __dnsmasq_domains: "{{ __site_all_domains }}"
        __dnsmasq_usage: "{{ __site_first_usage }}"

    - name: Remember whether the host has records
      quorum.etcd.dns_marker:
        has_records: "{{ __site_has_records }}"

- name: Configure the members' resolvers
  hosts: >-
    {{ groups['etcd'] | default([]) | difference(query('quorum.etcd.dns_hosts'))
    if query('quorum.etcd.dns_hosts') else [] }}
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    - name: Configure resolv.conf
      ansible.builtin.include_role:
        name: quorum.etcd.dnsmasq
        rolespec_validate: false
        tasks_from: resolver
      vars:
        __dnsmasq_domains: "{{ __site_domains }}"
        __dnsmasq_nameservers: "{{ __site_nameservers }}"
        __dnsmasq_state: "{{ __site_resolver_state }}"
        __dnsmasq_usage: "{{ __site_first_usage }}"
      when: dnsmasq_manage_resolv_conf | default(false) | bool

- name: Manage discovery services
  ansible.builtin.import_playbook: _discovery.yml

- name: Manage etcd clusters
  ansible.builtin.import_playbook: _clusters.yml
  vars:
    __etcd_earlier: "{{ __etcd_observed | default({}) }}"
    __site_has_services: true

- name: Observe changed clusters with DNS records
  hosts: "{{ groups['etcd'] | default([]) if query('quorum.etcd.dns_hosts') else [] }}"
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    - name: Observe the members
      ansible.builtin.include_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
        tasks_from: observe
      when:
        - __etcd_plan.length | default(0) + __etcd_plan.round | default(0) > 0
        - etcd_bootstrap | default('static') == 'dns' or __site_has_any_deferred

    - name: Remove the resolver settings that members no longer need
      ansible.builtin.include_role:
        name: quorum.etcd.dnsmasq
        rolespec_validate: false
        tasks_from: resolver
      vars:
        __dnsmasq_domains: "{{ __site_domains }}"
        __dnsmasq_nameservers: "{{ __site_nameservers }}"
        __dnsmasq_state: "{{ __site_resolver_state }}"
        __dnsmasq_usage: "{{ __site_final_usage }}"
      when:
        - __site_has_deferred
        - inventory_hostname not in __site_dns_hosts

    # The lookup dns_usage reads this result.
    - name: Read the nameservers that the member uses
      quorum.etcd.resolv_conf_info:
      register: __site_resolver
      when:
        - __site_removes_nameservers or __site_retains_addresses
        - __site_has_any_deferred

- name: Update the DNS records of changed clusters
  hosts: "{{ query('quorum.etcd.dns_hosts') }}"
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    - name: Configure dnsmasq
      ansible.builtin.include_role:
        name: quorum.etcd.dnsmasq
        rolespec_validate: false
      vars:
        __dnsmasq_domains: "{{ __site_all_domains }}"
        __dnsmasq_usage: "{{ __site_final_usage }}"
      when: __site_has_deferred or __site_has_changed_clusters

    - name: Remember whether the host has records
      quorum.etcd.dns_marker:
        has_records: "{{ __site_has_records }}"
