# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# PostgreSQL on three machines, with etcd beside it. The groups may also have different hosts.
etcd:
  hosts:
    db1: {ansible_host: 192.0.2.11}
    db2: {ansible_host: 192.0.2.12}
    db3: {ansible_host: 192.0.2.13}
  vars:
    etcd_version: 3.6.18
    # The filter quorum.etcd.endpoints needs these two variables while a machine is down, and with --limit.
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true
    etcd_auth: true
    etcd_users:
      patroni: {password: "{{ patroni_etcd_password }}", readwrite: [/service/*]}
    etcd_reboot_tasks: "{{ inventory_dir }}/switchover.yml"

postgresql:
  hosts:
    db1:
    db2:
    db3:

all:
  vars:
    # Define the four variables with: ansible-vault create group_vars/all/vault.yml
    etcd_auth_password: "{{ vault_root_password }}"
    patroni_etcd_password: "{{ vault_patroni_password }}"
    postgresql_password: "{{ vault_postgresql_password }}"
    postgresql_replication_password: "{{ vault_replication_password }}"
