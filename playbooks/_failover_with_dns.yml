# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set up the names of the members
  ansible.builtin.import_playbook: _dns.yml
  vars:
    __site_operation: failover

- name: Fail over to the standby data center
  ansible.builtin.import_playbook: _failover.yml
  vars:
    __etcd_dns_summary: before-cleanup

- name: Point the SRV records at the restored members
  ansible.builtin.import_playbook: _dns_cleanup.yml
  vars:
    __site_operation: failover
