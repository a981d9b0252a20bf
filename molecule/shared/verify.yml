# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify
  hosts: etcd
  gather_facts: false
  module_defaults:
    group/quorum.etcd.etcd:
      endpoints: https://{{ ansible_host }}:2379
      ca_path: /etc/verify/ca.crt
      client_cert: /etc/verify/client.crt
      client_key: /etc/verify/client.key
  tasks:
    - name: Issue a client certificate
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/verify

    - name: Wait until all members are healthy
      quorum.etcd.cluster_info:
        wait_for: complete
        wait_timeout: 60
      run_once: true
      register: cluster
      failed_when: cluster is failed or cluster.members | length != 3

    - name: Write through every host, including proxies
      quorum.etcd.kv:
        key: /{{ inventory_hostname }}
        value: written

    - name: Use etcdctl without options on the members' hosts
      ansible.builtin.command: etcdctl endpoint health
      changed_when: false
      when: inventory_hostname in cluster.members | map(attribute='name')
