# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Every variable is described in meta/argument_specs.yml.

proxy_state: started
proxy_kind: gateway
proxy_endpoints: []
proxy_discovery_srv: ""
proxy_discovery_srv_name: ""
proxy_insecure_discovery: false

proxy_listen_address: 127.0.0.1
proxy_port: 2379
proxy_advertise_url: ""
proxy_retry_delay: 5
proxy_settings: {}

proxy_ca_path: ""
proxy_client_cert: ""
proxy_client_key: ""
proxy_server_cert: ""
proxy_server_key: ""
proxy_server_ca_path: ""
proxy_allow_anonymous_clients: false
proxy_allow_shared_cache: false

proxy_version: ""
proxy_install: release
proxy_release_sources:
  - https://github.com/etcd-io/etcd/releases/download
  - https://storage.googleapis.com/etcd
proxy_release_checksums: {}
proxy_release_cache: ""
proxy_release_dir: /opt/etcd
proxy_release_path: "{{ __proxy_release_paths[proxy_install] }}"

proxy_service: etcd-proxy
proxy_start_timeout: 15
