# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Serve the names that other DNS hosts retain
  ansible.builtin.import_tasks: _dns_records.yml

- name: Use the nameservers
  ansible.builtin.import_tasks: _dns_resolvers.yml

- name: Check that DNS is set up
  quorum.etcd.dns_plan:
    stage: ready
  register: __site_dns
  run_once: true
