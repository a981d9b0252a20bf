# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Serves the members' SRV records with dnsmasq, and makes the members use that nameserver. Records, nameservers and
# resolver settings that members may still use stay until _dns_cleanup.yml has run.

# The SRV record names depend on whether the members serve http or https.
- name: Observe clusters with DNS records
  hosts: "{{ query('quorum.etcd.site', 'members_if_dns') }}"
  gather_facts: false
  tasks:
    - name: Observe the clusters
      block:
        - name: Observe the members
          ansible.builtin.include_role:
            name: quorum.etcd.etcd
            rolespec_validate: false
            tasks_from: observe
          vars:
            __etcd_installs_client: true
          when: etcd_bootstrap | default('static') == 'dns'
      always:
        - name: Summarize the failures
          quorum.etcd.summary:
            operation: dns
          run_once: true

- name: Serve DNS records for etcd
  hosts: "{{ query('quorum.etcd.site', 'dns_hosts') }}"
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    # If --limit excludes all members, the keyword hosts cannot read host variables, and selects the whole group dns.
    - name: Leave out nameservers that do not serve etcd
      ansible.builtin.meta: end_host
      when: inventory_hostname not in __site_dns_hosts
      tags: always

    - name: Serve the records
      block:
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
          register: __site_marker
      always:
        - name: Summarize the failures
          quorum.etcd.summary:
            operation: dns
          run_once: true

- name: Configure the members' resolvers
  hosts: "{{ query('quorum.etcd.site', 'dns_clients') }}"
  gather_facts: false
  vars_files: [vars/_dns.yml]
  tasks:
    - name: Use the nameservers
      block:
        - name: Configure resolv.conf
          ansible.builtin.include_role:
            name: quorum.etcd.dnsmasq
            rolespec_validate: false
            tasks_from: resolver
          vars:
            __dnsmasq_domains: "{{ __site_domains }}"
            __dnsmasq_nameservers: "{{ __site_nameservers }}"
            __dnsmasq_other_records: "{{ __site_other_records }}"
            __dnsmasq_state: "{{ __site_resolver_state }}"
            __dnsmasq_usage: "{{ __site_first_usage }}"
          when: dnsmasq_manage_resolv_conf | default(false) | bool
      always:
        - name: Summarize the failures
          quorum.etcd.summary:
            operation: dns
          run_once: true
