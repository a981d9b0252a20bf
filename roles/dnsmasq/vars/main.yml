# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The playbook site sets these instead of the public variables, which extra variables (-e) would override.
__dnsmasq_domains: "{{ dnsmasq_etcd_domains | quorum.etcd.typed('list') }}"
__dnsmasq_nameservers: "{{ dnsmasq_nameservers | quorum.etcd.typed('list') }}"
__dnsmasq_state: "{{ dnsmasq_state }}"
# On members, the playbook site replaces this value with the lines that the DNS hosts have.
__dnsmasq_other_records: "{{ dnsmasq_records | quorum.etcd.typed('lines') }}"

# The playbook site replaces this value to name its DNS hosts, and to defer removals until the members have changed.
__dnsmasq_usage: "{{ lookup('quorum.etcd.dns_usage') }}"
# The playbooks print the changes of all hosts together.
__dnsmasq_is_quiet: false

# The role's first task renders the records once for both configuration files, as __dnsmasq_names.records.
__dnsmasq_records: "{{ lookup('ansible.builtin.template', 'records.j2') }}"
__dnsmasq_resolv_conf:
  nameservers: "{{ __dnsmasq_nameservers }}"
  domains: "{{ __dnsmasq_names.routes }}"
  fallback: "{{ dnsmasq_fallback | bool }}"
  verify_names: "{{ __dnsmasq_names.verify_names }}"

# By OS family: each dependency that the module quorum.etcd.dnsmasq may report as missing, with its packages.
__dnsmasq_families:
  Debian: {dnsmasq: [dnsmasq-base, python3-dnspython, iproute2], dnspython: [python3-dnspython]}
  RedHat: {dnsmasq: [dnsmasq, python3-dns], dnspython: [python3-dns]}
__dnsmasq_family: >-
  {{ __dnsmasq_families[ansible_facts['os_family']] | default(undef(hint='The role dnsmasq supports the families '
  ~ __dnsmasq_families | join(' and ') ~ ', and this host is ' ~ ansible_facts['os_family']
  ~ '. Choose other DNS hosts, or add the records to your own DNS.')) }}
__dnsmasq_packages: "{{ __dnsmasq_family[__dnsmasq_result.missing] }}"

# The firewall that blocks the port. If the module had to wait for packages, only its second result has the answer.
__dnsmasq_firewall: "{{ __dnsmasq_result.blocked_by | default(__dnsmasq_served.blocked_by) | default({}) }}"
__dnsmasq_opens_port: >-
  {{ etcd_firewall | default(false) | bool and __dnsmasq_result is reachable and __dnsmasq_firewall is truthy }}
