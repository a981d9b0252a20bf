# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site

- name: Connect the application
  hosts: app
  gather_facts: false
  tasks:
    - name: Create the system user
      ansible.builtin.user: {name: app, system: true, create_home: false}

    - name: Issue a certificate
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/app/etcd
        owner: app
        user: app
