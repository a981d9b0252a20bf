# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# meta/argument_specs.yml describes every variable.

# --- Permanent settings, for the inventory ---

# The cluster. Without etcd_version, a new cluster gets the newest known release, and other clusters keep their version.
etcd_hosts: "{{ ansible_play_hosts_all }}"
etcd_cluster_name: etcd
etcd_name: "{{ inventory_hostname }}"
etcd_datacenter: ""
etcd_fencing:
etcd_version: ""
etcd_upgrade_through: []
etcd_settings: {}
etcd_replace_lost: false
etcd_remove_missing_members: false

# How the members of a new cluster find each other: static, discovery or dns
etcd_bootstrap: static
etcd_bootstrap_token: ""

# Only for etcd_bootstrap: discovery
etcd_discovery_protocol: ""
etcd_discovery_hosts: []
etcd_discovery_endpoints: "{{ __etcd_discovery_hosts | quorum.etcd.discovery_urls(hostvars) }}"
etcd_discovery_token: ""
etcd_discovery_size: 0
etcd_discovery_user: ""
etcd_discovery_password: ""
etcd_discovery_allow_logged_password: false
etcd_discovery_ca_path: ""
etcd_discovery_client_cert: ""
etcd_discovery_client_key: ""
etcd_proxy_kind: gateway
etcd_proxy_allow_shared_cache: false

# Only for etcd_bootstrap: dns
etcd_dns_domain: ""
etcd_dns_service_name: ""
etcd_dns_hosts: []
etcd_dns_addresses: []
etcd_dns_timeout: 30

# Addresses and ports
etcd_address: ""
etcd_client_port: 2379
etcd_peer_port: 2380
etcd_listen_address: ""
etcd_firewall: false
etcd_verify_ports: true

# TLS. With an empty etcd_tls, a new cluster gets certificates from the CAs in etcd_tls_dir on the controller.
etcd_tls: ""
etcd_tls_dir: "{{ __etcd_inventory_dir ~ '/.etcd/pki/' ~ etcd_cluster_name if __etcd_inventory_dir else '' }}"
etcd_tls_names: []
etcd_tls_member_lifetime: ""
etcd_tls_authorities: {}
etcd_revoked_certificates: []

# How the modules connect to etcd
etcd_connect_ca_path: ""
etcd_connect_client_cert: ""
etcd_connect_client_key: ""
etcd_python_client: ""
etcd_python_requirements: [etcd3==0.12.0, grpcio, protobuf]

# Authentication and users
etcd_auth:
etcd_auth_user: "{{ 'root' if etcd_auth_password else '' }}"
etcd_auth_password: ""
etcd_users: {}

# Backups. Without etcd_backup_every, the members take one snapshot a day.
etcd_backup_every:
etcd_backup_log_every: 1m
etcd_backup_keep: 7d
etcd_backup_dir: "{{ __etcd_backup_dirs[etcd_deployment] }}"
etcd_backup_restic: {}
etcd_backup_metrics_dir: /var/lib/prometheus/node-exporter
etcd_backup_fetch_dir: >-
  {{ __etcd_inventory_dir ~ '/.etcd/backups/' ~ etcd_cluster_name if __etcd_inventory_dir else '' }}

# How a member runs: systemd, docker, podman or procfile
etcd_deployment: systemd

# Where the binaries come from: release, package or existing. A release is unpacked into /opt/etcd/VERSION.
etcd_install: release
etcd_release_sources:
  - https://github.com/etcd-io/etcd/releases/download
  - https://storage.googleapis.com/etcd
etcd_release_checksums: {}
etcd_release_cache: ""
etcd_release_dir: "{{ __etcd_release_dirs[etcd_deployment] }}"
etcd_release_path: "{{ __etcd_release_paths[etcd_install] }}"

# Only for etcd_deployment: docker or podman
etcd_image: "gcr.io/etcd-development/etcd:v{{ etcd_version | regex_replace('^v') }}"
etcd_image_sources:
  - "gcr.io/etcd-development/etcd:{{ __etcd_official_tag }}"
  - "quay.io/coreos/etcd:{{ __etcd_official_tag }}"
  - "registry.k8s.io/etcd:{{ __etcd_official_tag }}"
etcd_image_registries: {}
etcd_image_timeout: 300
etcd_container_engine_install: false
etcd_container_network: host
etcd_container_nameservers: "{{ __etcd_container_nameservers[etcd_container_network] | default([]) }}"
etcd_container_mounts: []
etcd_container_limits: []
etcd_container_options: []

# Only for etcd_deployment: procfile
etcd_procfile_dir: ""
etcd_procfile_runner: honcho

# The service, its directories and its system user. With systemd, these are etcd, /etc/etcd, /var/lib/etcd and etcd.
etcd_service: "{{ __etcd_services[etcd_deployment] }}"
etcd_config_dir: "{{ __etcd_config_dirs[etcd_deployment] }}"
etcd_data_dir: "{{ __etcd_data_dirs[etcd_deployment] }}"
etcd_former_data_dir: ""
etcd_user: "{{ __etcd_users[etcd_deployment] }}"
etcd_group: "{{ etcd_user }}"

# The codes of findings that status and site do not report
etcd_accepted_findings: []

# Timeouts, in seconds
etcd_gate_timeout: 60
etcd_start_timeout: 120
etcd_shutdown_wait: 0

# --- Switches for one run, to pass with -e ---

# Members to remove or replace
etcd_remove_members: []
etcd_replace_members: []

# Consent to changes that a run would otherwise refuse
etcd_allow_downtime: false
etcd_skip_start_checks: []
etcd_allow_downgrade: false
etcd_allow_lockout: false
etcd_skip_version_snapshot: false
etcd_allow_data_loss: false
etcd_start_empty: []
etcd_old_machines_gone: []

# Rotation of the password and of the CAs
etcd_auth_new_password: ""
etcd_tls_new_authority: false

# The playbook restore
etcd_restore: ""
etcd_restore_as: ""
etcd_restore_leases: ""
etcd_restore_skip_entries: []
etcd_restore_keys:
etcd_restore_keys_overwrite:
etcd_restore_keys_expired: false
etcd_restore_keys_delete: false

# The playbooks switchover and failover
etcd_switchover_to: ""
etcd_failover_to: ""

# The playbooks stop, reboot and destroy
etcd_stop: false
etcd_reboot: []
etcd_reboot_tasks: ""
etcd_reboot_timeout: 600
etcd_destroy: []
etcd_destroy_data: false

# The playbooks adopt, status and usage
etcd_inventory_file: ""
etcd_status_file: ""
etcd_status_fail: false
etcd_usage_snapshot: ""

# The playbook history
etcd_history_keys: []
etcd_history_since: 1h
etcd_history_until: ""
etcd_history_user: ""
etcd_history_kind: []
etcd_history_values: false
etcd_history_order: oldest
etcd_history_limit: 100
etcd_history_cluster_id: ""
