# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A temporary cluster for a restore drill, see step 8 of docs/guides/tutorial.md.
# It only listens on loopback, without TLS.
etcd:
  hosts:
    # When the database has grown, use a spare machine instead of a member's host.
    drill: {ansible_host: 192.0.2.13}
  vars:
    ansible_become: true
    etcd_version: 3.6.18 # as in inventory.yml
    etcd_auth_password: "{{ vault_root_password }}"
    etcd_backup_restic: "{{ vault_restic }}"
    etcd_backup_every: "off" # the drill only reads the repository

    etcd_service: etcd-drill
    etcd_backup_dir: /var/backups/etcd-drill
    etcd_address: 127.0.0.1
    etcd_client_port: 12379
    etcd_peer_port: 12380
