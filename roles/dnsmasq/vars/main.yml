# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The playbook site sets these instead of the public variables, which extra variables (-e) would override.
__dnsmasq_domains: "{{ dnsmasq_etcd_domains | quorum.etcd.typed('list') }}"
__dnsmasq_nameservers: "{{ dnsmasq_nameservers | quorum.etcd.typed('list') }}"
__dnsmasq_state: "{{ dnsmasq_state }}"
# On members, the playbook site replaces this value with the lines that the DNS hosts have.
__dnsmasq_other_records: "{{ dnsmasq_records | quorum.etcd.typed('list') }}"

# The playbook site replaces this value to name its DNS hosts, and to defer removals until the members have changed.
__dnsmasq_usage: "{{ lookup('quorum.etcd.dns_usage') }}"
# The playbooks print the changes of all hosts together.
__dnsmasq_is_quiet: false

__dnsmasq_hosts: "{{ lookup('ansible.builtin.template', 'hosts.j2') | trim }}"
__dnsmasq_records: "{{ lookup('ansible.builtin.template', 'records.j2') | trim }}"
__dnsmasq_names: "{{ __dnsmasq_hosts.splitlines() | map('split') | map('last') }}"
__dnsmasq_resolv_conf:
  nameservers: "{{ __dnsmasq_nameservers }}"
  domains: "{{ lookup('ansible.builtin.template', 'routes.j2') | default('', true) | split }}"
  fallback: "{{ dnsmasq_fallback | bool }}"
  verify_names: "{{ (__dnsmasq_names + (dnsmasq_prove | quorum.etcd.typed('list'))) | unique }}"

# By OS family: each dependency that the module quorum.etcd.dnsmasq may report as missing, with its packages.
__dnsmasq_families:
  Debian: {dnsmasq: [dnsmasq-base, python3-dnspython, iproute2], dnspython: [python3-dnspython]}
  RedHat: {dnsmasq: [dnsmasq, python3-dns], dnspython: [python3-dns]}
__dnsmasq_family: >-
  {{ __dnsmasq_families[ansible_facts['os_family']] | default(undef(hint='The role dnsmasq supports the families '
  ~ __dnsmasq_families | join(' and ') ~ ', and this host is ' ~ ansible_facts['os_family']
  ~ '. Choose other DNS hosts, or add the records to your own DNS.')) }}
__dnsmasq_packages: "{{ __dnsmasq_family[__dnsmasq_result.missing] }}"

# The host's firewall, and the zone that contains the address at which other hosts reach this host.
__dnsmasq_firewall: "{{ __dnsmasq_served.firewall | default(__dnsmasq_result.firewall) or {} }}"
__dnsmasq_address: "{{ __dnsmasq_served.address | default(__dnsmasq_result.address) }}"
__dnsmasq_zone: >-
  {{ __dnsmasq_firewall.zones | default([]) | selectattr('addresses', 'contains', __dnsmasq_address) | first
  | default(__dnsmasq_firewall) }}
__dnsmasq_opens_port: >-
  {{ etcd_firewall | default(false) | bool and dnsmasq_state == 'present' and __dnsmasq_result is reachable
  and __dnsmasq_zone.closed | default([]) | length > 0 }}
