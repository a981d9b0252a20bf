# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set up DNS for the members
  ansible.builtin.import_playbook: _dns.yml

- name: Manage etcd clusters
  ansible.builtin.import_playbook: _clusters.yml
  vars:
    # After a change to DNS, the members may reach peers that they could not resolve before.
    __etcd_reuses_observation: "{{ not __site_dns.changes | default([]) }}"
    __etcd_dns_summary: before-cleanup
    __site_has_services: true

- name: Remove the DNS settings that members no longer use
  ansible.builtin.import_playbook: _dns_cleanup.yml
