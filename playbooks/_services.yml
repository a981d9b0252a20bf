# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Sets up DNS and the discovery services, which members need to find each other, and then the clusters.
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
  tasks:
    # If --limit excludes all members, the keyword hosts cannot read host variables, and selects the whole group dns.
    - name: Leave out nameservers that do not serve etcd
      ansible.builtin.meta: end_host
      when: inventory_hostname not in query('quorum.etcd.dns_hosts')
      tags: always

    - name: Serve the records
      vars:
        __site_own_domains: "{{ dnsmasq_etcd_domains | default([]) | quorum.etcd.typed('list') }}"
        __site_domains: "{{ groups['etcd'] | default([]) | quorum.etcd.dns_domains(hostvars) }}"
      block:
        - name: Configure dnsmasq
          ansible.builtin.include_role:
            name: quorum.etcd.dnsmasq
            rolespec_validate: false
          vars:
            __dnsmasq_domains: "{{ __site_own_domains + __site_domains }}"

        - name: Remember whether the host has records
          quorum.etcd.dns_marker:
            has_records: >-
              {{ dnsmasq_state | default('present') == 'present'
              and (__site_own_domains + __site_domains) | length > 0 }}

- name: Configure the members' resolvers
  hosts: >-
    {{ groups['etcd'] | default([]) | difference(query('quorum.etcd.dns_hosts'))
    if query('quorum.etcd.dns_hosts') else [] }}
  gather_facts: false
  tasks:
    - name: Configure resolv.conf
      ansible.builtin.include_role:
        name: quorum.etcd.dnsmasq
        rolespec_validate: false
        tasks_from: resolver
      vars:
        __dnsmasq_domains: "{{ groups['etcd'] | quorum.etcd.dns_domains(hostvars) }}"
        __dnsmasq_nameservers: >-
          {{ hostvars[inventory_hostname].dnsmasq_nameservers
          | default(query('quorum.etcd.dns_hosts') | quorum.etcd.nameservers(hostvars)) | quorum.etcd.typed('list') }}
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
  tasks:
    - name: Observe the members
      ansible.builtin.include_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
        tasks_from: observe
      when:
        - etcd_bootstrap | default('static') == 'dns'
        - __etcd_plan.length | default(0) + __etcd_plan.round | default(0) > 0

- name: Update the DNS records of changed clusters
  hosts: "{{ query('quorum.etcd.dns_hosts') }}"
  gather_facts: false
  tasks:
    - name: Configure dnsmasq
      ansible.builtin.include_role:
        name: quorum.etcd.dnsmasq
        rolespec_validate: false
      vars:
        __dnsmasq_domains: "{{ [dnsmasq_etcd_domains | quorum.etcd.typed('list'), __site_domains] | flatten(1) }}"
        __site_domains: "{{ groups['etcd'] | default([]) | quorum.etcd.dns_domains(hostvars) }}"
      when: __site_plans | map(attribute='length') | sum + __site_plans | map(attribute='round') | sum > 0
  vars:
    __site_plans: >-
      {{ groups['etcd'] | default([]) | map('extract', hostvars) | selectattr('__etcd_plan', 'defined')
      | map(attribute='__etcd_plan') | selectattr('length', 'defined') | list }}
