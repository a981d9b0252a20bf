# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
__proxy_version: "{{ proxy_version or __proxy_kept or __proxy_default_version }}"
# The newest recommended release in etcd_releases.yml, which test_role_proxy.py compares with this value.
__proxy_default_version: 3.7.5
__proxy_kept: >-
  {{ __proxy_unit.content | default('') | b64decode
  | regex_findall('(?m)^ExecStart=(?:"[^"]*|\S*)/(3[.][0-9]+[.][0-9]+)/etcd') | first | default('') }}

# Only the selected entry is evaluated.
__proxy_release_paths:
  release: "{{ proxy_release_dir }}/{{ __proxy_version }}"
  existing: /usr/local/bin

__proxy_endpoints: "{{ proxy_endpoints | quorum.etcd.typed('list') }}"
__proxy_settings: "{{ proxy_settings | quorum.etcd.typed('dict') }}"
__proxy_host: "{{ '[' ~ proxy_listen_address ~ ']' if ':' in proxy_listen_address else proxy_listen_address }}"
__proxy_listen: "{{ __proxy_host }}:{{ proxy_port }}"
__proxy_advertise: "{{ proxy_advertise_url or ('https' if proxy_server_cert else 'http') ~ '://' ~ __proxy_listen }}"
__proxy_targets: "{{ __proxy_endpoints | map('regex_replace', '^https?://([^/]*)/*$', '\\1') | list }}"

# The host's files (ca_path, client_cert, client_key, revocation_list) for a gRPC proxy. The role etcd sets them.
__proxy_certificates: {}
__proxy_client_side: "{{ {} if proxy_server_cert or proxy_server_ca_path else __proxy_certificates }}"
__proxy_member_side: "{{ {} if proxy_ca_path or proxy_client_cert else __proxy_certificates }}"

# The role etcd gives its own proxies the revocation list.
__proxy_is_own_play: "{{ 'quorum.etcd.etcd' not in ansible_parent_role_names | default([]) }}"
__proxy_client_cas: "{{ proxy_server_ca_path or __proxy_settings.get('trusted-ca-file') or '' }}"
__proxy_checks_clients: >-
  {{ __proxy_is_own_play | bool and proxy_state == 'started' and proxy_kind == 'grpc-proxy'
  and __proxy_client_cas | length > 0 }}
__proxy_revocations_dir: /etc/{{ proxy_service }}-revocations
__proxy_own_list: "{{ __proxy_settings.get('client-crl-file') or '' }}"
__proxy_trust_files: >-
  {{ [__proxy_client_cas, proxy_ca_path, __proxy_own_list or __proxy_revocations_dir ~ '/quorum-revoked.crl']
  | select | unique | list }}

# systemd copies these files as credentials, so the proxy's user needs no permission to read them. Keys are the flags.
__proxy_files:
  gateway:
    trusted-ca-file: "{{ proxy_ca_path }}"
  grpc-proxy:
    cacert: "{{ __proxy_member_side.ca_path | default(proxy_ca_path) }}"
    cert: "{{ __proxy_member_side.client_cert | default(proxy_client_cert) }}"
    key: "{{ __proxy_member_side.client_key | default(proxy_client_key) }}"
    cert-file: "{{ __proxy_client_side.client_cert | default(proxy_server_cert) }}"
    key-file: "{{ __proxy_client_side.client_key | default(proxy_server_key) }}"
    trusted-ca-file: "{{ __proxy_client_side.ca_path | default(proxy_server_ca_path) }}"
    client-crl-file: >-
      {{ __proxy_certificates.revocation_list | default(__proxy_revocations.revocation_list | default('')) }}
__proxy_loaded: "{{ __proxy_files[proxy_kind] | dict2items | selectattr('value') | items2dict }}"

# With SRV records the endpoints must be empty, not omitted: etcd would use its default.
__proxy_where:
  endpoints: "{{ (__proxy_targets if proxy_kind == 'gateway' else __proxy_endpoints) | join(',') }}"
  listen-addr: "{{ __proxy_listen }}"
# Flags with an empty value are omitted.
__proxy_discovery:
  discovery-srv: "{{ proxy_discovery_srv }}"
  discovery-srv-name: "{{ proxy_discovery_srv_name }}"
  insecure-discovery: "{{ proxy_discovery_srv | default('', true) | length > 0 and proxy_insecure_discovery | bool }}"
__proxy_own:
  gateway:
    retry-delay: "{{ proxy_retry_delay }}s"
  grpc-proxy:
    advertise-client-url: "{{ __proxy_advertise }}"
    data-dir: /var/lib/{{ proxy_service }}
__proxy_flags: >-
  {{ __proxy_own[proxy_kind] | combine(__proxy_settings, __proxy_where,
  __proxy_discovery | dict2items | selectattr('value') | items2dict) }}
