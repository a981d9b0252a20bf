# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

---
bugfixes:
  - etcd role, dns_domains filter - do not append ``etcd_dns_domain`` to the name of a new member that is already a full
    name, and turn an IP address into a single label. Existing members keep their URLs, records and certificates.
  - dns_domains filter, nameservers filter - accept ``ansible_ssh_host``, and use the host's own address if
    ``ansible_host`` is a name or a NAT address. Existing members keep their records and nameservers.
  - dnsmasq role - answer members in other subnets than the DNS host's, but no other hosts in these subnets.
  - dnsmasq role - route only the served names through systemd-resolved. Other names in the cluster's domain could fail
    to resolve, and a wildcard record of the network could hide a member's name.
  - srv_info - name ``etcd_address`` and ``etcd_dns_addresses`` in the remedy for wrong records.
security_fixes:
  - dns_domains filter, nameservers filter, dns_hosts lookup - fail if a host has a fact with the name of a variable of
    the roles. Such a fact could choose the DNS records and the DNS hosts.
minor_changes:
  - dnsmasq - add the return value ``address``.
  - nameservers filter - add the options ``in_use`` and ``keep_unobserved``.
