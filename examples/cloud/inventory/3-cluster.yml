# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Put the vault_* variables into group_vars/all/vault.yml, next to this file.
etcd:
  vars:
    etcd_version: 3.6.18
    etcd_tls: true
    etcd_tls_names: [etcd.example.com]  # the name at which clients reach the current machines

    etcd_remove_missing_members: true  # for a machine that is gone
    etcd_replace_lost: true  # for a new machine with the name or address of a machine that is gone
    etcd_remove_members: "{{ groups['etcd_leaving'] | default([]) }}"

    etcd_auth: true
    etcd_auth_password: "{{ vault_root_password }}"
    etcd_users:
      app: {certificate: true, readwrite: [/app/*]}

    etcd_backup_every: 1h
    etcd_backup_restic: "{{ vault_restic }}"
