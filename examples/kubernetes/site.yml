# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site

- name: Prepare the control plane
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Give the API server a certificate for etcd
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/kubernetes/pki
        file: apiserver-etcd-client
        ca_file: etcd/ca.crt

    - name: Write a configuration for kubeadm init
      ansible.builtin.copy:
        dest: /etc/kubernetes/kubeadm-etcd.yaml
        mode: "0644"
        content: |
          apiVersion: kubeadm.k8s.io/v1beta4
          kind: ClusterConfiguration
          controlPlaneEndpoint: {{ control_plane_endpoint | to_json }}
          etcd:
            external:
              endpoints: {{ groups['etcd'] | quorum.etcd.endpoints(hostvars, scheme='https') | to_json }}
              caFile: /etc/kubernetes/pki/etcd/ca.crt
              certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt
              keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key
