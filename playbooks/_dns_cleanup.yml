# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Removes the records, nameservers and resolver settings that the members no longer use after they have changed.
- name: Observe changed clusters with DNS records
  hosts: "{{ query('quorum.etcd.site', 'members_if_dns') }}"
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
        __dnsmasq_other_records: "{{ __site_other_records }}"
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
  hosts: "{{ query('quorum.etcd.site', 'dns_hosts') }}"
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    - name: Update the records
      block:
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
          register: __site_marker
      always:
        - name: Summarize the run
          quorum.etcd.summary:
            operation: dns
            # These plays have pushed the summary of the clusters off the screen.
            members: "{{ query('quorum.etcd.site', 'members_if_dns') }}"
          run_once: true
