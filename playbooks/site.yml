# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Creates or changes everything in the inventory, in this order:
#
#   _dns.yml           the role dnsmasq on the group dns, which serves the SRV records for etcd_bootstrap: dns
#   _discovery.yml     the role etcd on the group etcd_discovery, the service for etcd_bootstrap: discovery
#   _clusters.yml      the role etcd on the group etcd
#   _dns_cleanup.yml   the role dnsmasq again, to remove the records that members no longer use
#
# The lookup selects _all.yml, which imports these four playbooks. If the inventory lacks the group for a service, it
# selects _clusters_with_dns.yml, _clusters_with_discovery.yml or _clusters.yml, which have no plays for that service.
# With -e etcd_inventory_group=GROUP, it selects only the playbook for that group.
- name: Manage DNS, the discovery service and the etcd clusters
  ansible.builtin.import_playbook: "_{{ lookup('quorum.etcd.site', 'scope') }}.yml"
