# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage discovery services
  ansible.builtin.import_playbook: _discovery.yml

- name: Manage etcd clusters
  ansible.builtin.import_playbook: _clusters.yml
  vars:
    __site_has_services: true
