# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The discovery service is an etcd cluster of its own, which is bootstrapped statically and has no TLS.
- name: Manage discovery services
  hosts: "{{ query('quorum.etcd.site', 'discovery_hosts') }}"
  gather_facts: false
  tags: install
  tasks:
    - name: Converge the discovery service
      ansible.builtin.include_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
      vars:
        __etcd_hosts: "{{ groups['etcd_discovery'] }}"
        __etcd_other_hosts: "{{ groups['etcd'] | default([]) }}"
        __etcd_discovery_hosts: "{{ groups['etcd_discovery'] }}"
        __etcd_bootstrap: static
        __etcd_tls: false
