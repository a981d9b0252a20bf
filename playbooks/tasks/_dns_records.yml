# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Configure dnsmasq
  ansible.builtin.include_role:
    name: quorum.etcd.dnsmasq
    rolespec_validate: false
  vars:
    __dnsmasq_domains: "{{ __site_dns.servers[inventory_hostname] }}"
    __dnsmasq_is_quiet: true
    __dnsmasq_usage: >-
      {{ lookup('quorum.etcd.dns_usage', dns_hosts=__site_dns.dns_hosts, can_defer=__site_dns.can_defer)
      | combine({'intent': __site_dns.intent}) }}
  when: inventory_hostname in __site_dns.servers
