# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The variables that the plays in _dns.yml and _dns_cleanup.yml share.
__site_dns_hosts: "{{ query('quorum.etcd.dns_hosts') }}"
__site_own_domains: "{{ dnsmasq_etcd_domains | default([]) | quorum.etcd.typed('list') }}"
__site_domains: "{{ groups['etcd'] | default([]) | quorum.etcd.dns_domains(hostvars) }}"
# On ansible-core 2.19, the operator + would replace the error of a filter with an error of its own.
__site_all_domains: "{{ [__site_own_domains, __site_domains] | flatten(1) }}"
__site_has_records: >-
  {{ __site_has_deferred
  or (dnsmasq_state | default('present') == 'present' and __site_all_domains | length > 0) }}

# A member that has no nameserver left returns to its previous nameservers.
__site_remaining_nameservers: "{{ __site_dns_hosts | quorum.etcd.nameservers(hostvars, without_absent=true) }}"
# hostvars lacks the role's default. It cannot evaluate a value that uses hostvars itself, so only its keys are read.
__site_nameservers: >-
  {{ (dnsmasq_nameservers if 'dnsmasq_nameservers' in hostvars[inventory_hostname] else __site_remaining_nameservers)
  | quorum.etcd.typed('list') }}
__site_other_records: >-
  {{ __site_dns_hosts | map('extract', hostvars) | map(attribute='dnsmasq_records', default=[])
  | map('quorum.etcd.typed', 'list') | flatten }}
__site_resolver_state: "{{ dnsmasq_state if __site_remaining_nameservers or __site_nameservers else 'absent' }}"
__site_removes_nameservers: >-
  {{ dnsmasq_state | default('present') == 'absent'
  or __site_remaining_nameservers | length < __site_dns_hosts | length }}

# Before the members change, a host defers every removal that it cannot prove to be safe.
__site_first_usage: "{{ lookup('quorum.etcd.dns_usage', dns_hosts=__site_dns_hosts, can_defer=true) }}"
# Check mode has not made the changes that a removal waits for, so the removal must not fail there.
__site_final_usage: >-
  {{ lookup('quorum.etcd.dns_usage', dns_hosts=__site_dns_hosts, can_defer=ansible_check_mode
  and (__site_has_changed_clusters or __site_results | rejectattr('deferred') | selectattr('changed') | list != [])) }}

# The role dnsmasq registers a second result if it had to install packages.
__site_has_deferred: "{{ __dnsmasq_served.deferred | default(__dnsmasq_result.deferred | default(false)) }}"
__site_hosts: "{{ groups['etcd'] | default([]) | union(__site_dns_hosts) }}"
__site_results: >-
  {{ (__site_hosts | map('extract', hostvars) | map(attribute='__dnsmasq_result', default={}) | list
  + __site_hosts | map('extract', hostvars) | map(attribute='__dnsmasq_served', default={}) | list)
  | selectattr('deferred', 'defined') | list }}
__site_has_any_deferred: "{{ __site_results | selectattr('deferred') | list | length > 0 }}"
__site_retains_addresses: >-
  {{ __site_results | map(attribute='retained_addresses', default=[]) | flatten | length > 0 }}
__site_plans: >-
  {{ groups['etcd'] | default([]) | map('extract', hostvars) | selectattr('__etcd_plan', 'defined')
  | map(attribute='__etcd_plan') | selectattr('length', 'defined') | list }}
__site_has_changed_clusters: >-
  {{ __site_plans | map(attribute='length') | sum + __site_plans | map(attribute='round') | sum > 0 }}
