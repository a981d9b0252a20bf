# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage etcd clusters
  hosts: >-
    {{ lookup('quorum.etcd.required_group', etcd_inventory_group | default('etcd', true),
    instead=['dns', 'etcd_dnsmasq', 'etcd_discovery', etcd_dns_group | default('') | string]
    if __site_has_services | default(false) else []) }}
  gather_facts: false
  tasks:
    - name: Converge the clusters
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
      vars:
        __site_selected: "{{ groups[etcd_inventory_group | default('etcd', true)] }}"
        __site_members: "{{ groups['etcd'] | default([]) }}"
        # A group that overlaps the group etcd may be only a part of a cluster, so it is treated like --limit.
        __etcd_hosts: >-
          {{ (__site_members + __site_selected) | unique if __site_selected | intersect(__site_members)
          else __site_selected }}
        __etcd_other_hosts: "{{ [__etcd_discovery_hosts, __site_members | difference(__etcd_hosts)] | flatten }}"
        __etcd_discovery_hosts: "{{ groups['etcd_discovery'] | default([]) }}"
        __etcd_dns_hosts: "{{ query('quorum.etcd.dns_hosts') }}"
        __etcd_omits_services: "{{ not __site_has_services | default(false) }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
