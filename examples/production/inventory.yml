# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A production cluster. Step 2 of docs/guides/tutorial.md creates group_vars/all/vault.yml, with the vault_* variables.
all:
  vars:
    ansible_become: true

etcd:
  hosts:
    etcd1: {ansible_host: 192.0.2.11}
    etcd2: {ansible_host: 192.0.2.12}
    etcd3: {ansible_host: 192.0.2.13}
  vars:
    etcd_version: 3.6.18
    # The filter quorum.etcd.endpoints needs these two variables in runs that skip the members.
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true

    etcd_auth: true
    etcd_auth_password: "{{ vault_root_password }}"
    etcd_users:
      app: {certificate: true, readwrite: [/app/*]}

    etcd_backup_every: 1h
    etcd_backup_keep: 7d
    etcd_backup_restic: "{{ vault_restic }}"

    etcd_settings:
      # Security audits ask for these values.
      auto-tls: false
      peer-auto-tls: false
      tls-min-version: TLS1.2
      cipher-suites:
        - TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
        - TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
        - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256

# This tutorial runs the application on etcd1 and Prometheus on etcd2. In production, list your own hosts.
app:
  hosts:
    etcd1:

monitoring:
  hosts:
    etcd2:
