# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site

- name: Prepare the control plane
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Give the API server a certificate for etcd
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/kubernetes/pki
        file: apiserver-etcd-client
        ca_file: etcd/ca.crt
