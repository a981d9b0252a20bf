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
# The lookup selects _all.yml, which imports these four playbooks, or a playbook without the plays that would be empty:
#
#   _clusters.yml                  if the inventory has no group for DNS or discovery
#   _clusters_with_dns.yml         if the inventory has only one of these groups, and the command line runs only
#   _clusters_with_discovery.yml   quorum.etcd.site. In your own playbook, an earlier play may add the other group.
#
# With -e etcd_inventory_group=GROUP, it selects only the playbook for that group.
- name: Manage DNS, the discovery service and the etcd clusters
  ansible.builtin.import_playbook: "_{{ lookup('quorum.etcd.site', 'scope') }}.yml"
