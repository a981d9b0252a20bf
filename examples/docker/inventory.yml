# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Three machines with Docker, each with a member in a container. Set their addresses; everything else can stay as it
# is.
etcd:
  hosts:
    etcd-node-0: {ansible_host: 10.20.30.1}
    etcd-node-1: {ansible_host: 10.20.30.2}
    etcd-node-2: {ansible_host: 10.20.30.3}
  vars:
    etcd_address: "{{ ansible_host }}"
    etcd_tls: true
    etcd_version: 3.6.18

    etcd_deployment: docker
    etcd_container_network: bridge
    etcd_container_engine_install: true

    # The second source is used if the first is unreachable.
    etcd_image: gcr.io/etcd-development/etcd:v{{ etcd_version }}
    etcd_image_sources:
      - gcr.io/etcd-development/etcd:v{{ etcd_version }}
      - quay.io/coreos/etcd:v{{ etcd_version }}
