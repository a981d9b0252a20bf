# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site

- name: Connect the application
  hosts: app
  gather_facts: false
  tasks:
    - name: Create the system user
      ansible.builtin.user: {name: app, system: true, create_home: false}

    - name: Issue a certificate
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/app/etcd
        owner: app
        user: app

    - name: Write the endpoints
      ansible.builtin.copy:
        dest: /etc/app/etcd-endpoints
        mode: "0644"
        content: "{{ groups['etcd'] | quorum.etcd.endpoints(hostvars, scheme='https') | join(',') }}"

- name: Connect Prometheus
  hosts: monitoring
  gather_facts: false
  tasks:
    - name: Create the system user
      ansible.builtin.user: {name: prometheus, system: true, create_home: false}

    - name: Issue a certificate
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/prometheus/etcd
        owner: prometheus

    - name: Write the scrape job
      ansible.builtin.copy:
        dest: /etc/prometheus/etcd/scrape.yml
        mode: "0644"
        content: |
          scrape_configs:
            - job_name: etcd
              static_configs: {{ groups['etcd'] | quorum.etcd.scrape_targets(hostvars) | to_json }}
              tls_config:
                ca_file: /etc/prometheus/etcd/ca.crt
                cert_file: /etc/prometheus/etcd/client.crt
                key_file: /etc/prometheus/etcd/client.key
