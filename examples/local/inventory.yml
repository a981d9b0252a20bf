# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Three members on this machine, run from a Procfile. Root is not needed. The members listen only on loopback, so they
# use no TLS.
etcd:
  hosts:
    infra1: {etcd_client_port: 12379, etcd_peer_port: 12380}
    infra2: {etcd_client_port: 22379, etcd_peer_port: 22380}
    infra3: {etcd_client_port: 32379, etcd_peer_port: 32380}
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"

    etcd_deployment: procfile
    # All files are in the home directory, unless ETCD_LOCAL_DIR is set.
    etcd_procfile_dir: "{{ lookup('ansible.builtin.env', 'ETCD_LOCAL_DIR') | default(local_default, true) }}"
    local_default: "{{ lookup('ansible.builtin.env', 'HOME') }}/.local/share/quorum-etcd/local"
    # Install honcho next to ansible-playbook (pip install honcho), or set another path.
    etcd_procfile_runner: "{{ ansible_playbook_python | dirname }}/honcho"

    etcd_address: 127.0.0.1
    etcd_tls: false
    # Do not copy a fixed token to other inventories: docs/guides/plan.md#how-a-cluster-starts explains the risk.
    etcd_bootstrap_token: etcd-cluster-1
    etcd_settings:
      enable-pprof: true
      logger: zap
      log-outputs: stderr

    etcd_release_cache: "{{ etcd_procfile_dir | dirname }}/archives"
    etcd_release_sources:
      - https://github.com/etcd-io/etcd/releases/download
      - https://storage.googleapis.com/etcd
      - go
