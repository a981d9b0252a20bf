# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage etcd clusters
  hosts: "{{ lookup('quorum.etcd.site', 'clusters_group') }}"
  gather_facts: false
  tasks:
    - name: Converge the clusters
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ query('quorum.etcd.site', 'planned_hosts') }}"
        __etcd_other_hosts: "{{ query('quorum.etcd.site', 'unplanned_hosts') }}"
        __etcd_discovery_hosts: "{{ query('quorum.etcd.site', 'discovery_hosts') }}"
        __etcd_dns_hosts: "{{ query('quorum.etcd.site', 'dns_hosts') }}"
        __etcd_omits_services: "{{ not __site_has_services | default(false) }}"
        __etcd_selected_group: "{{ etcd_inventory_group | default('') }}"
