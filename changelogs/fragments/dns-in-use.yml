# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - dnsmasq role - keep the address of a member's previous name until no peer URL or client URL contains the name. If a
    change of the domain or of a name stopped halfway, the members could not find each other after their next restart.
  - dnsmasq role - refuse ``dnsmasq_state=absent``, and a change of a member's nameservers, while members need names
    that would no longer resolve. The cluster kept working only until its members restarted.
  - site playbook - let a cluster change from ``etcd_bootstrap=dns`` to another bootstrap, and remove its records in the
    same run. The playbook refused to remove the records for as long as the members were running.
  - site playbook - stop using a DNS host with ``dnsmasq_state=absent`` as a nameserver of the members and their
    containers, before dnsmasq is removed from that host.
  - dnsmasq role - refuse a ``dnsmasq_port``, ``dnsmasq_listen_addresses`` or ``etcd_dns_addresses`` that would cut
    running members off, and restore the previous configuration if a name that members use no longer resolves.
  - site playbook - name the invalid DNS variable on ansible-core 2.19, instead of failing with ``can only concatenate
    list``.
  - site playbook - accept a ``dnsmasq_nameservers`` that uses ``hostvars`` on members that are not DNS hosts.
minor_changes:
  - dnsmasq - add the return value ``retained_addresses``.
  - dnsmasq, resolv_conf - add the option ``usage`` and the return value ``deferred``.
  - resolv_conf_info - add the return value ``effective_nameservers``.
