# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Keep the etcd cluster
  ansible.builtin.import_playbook: quorum.etcd.site

- name: Run PostgreSQL with Patroni
  hosts: postgresql
  gather_subset: [min]
  vars:
    postgresql_version: "{{ {'12': 15, '13': 17}[ansible_facts.distribution_major_version] }}"
    # The versions in Debian 12 and 13 demote the primary when etcd rejects their token.
    patroni_version: 5.0.0
    patroni:
      scope: main
      name: "{{ inventory_hostname }}"
      etcd3:
        hosts: "{{ groups['etcd'] | quorum.etcd.endpoints(hostvars, scheme='https') | map('urlsplit', 'netloc') }}"
        protocol: https
        cacert: /etc/patroni/etcd/ca.crt
        cert: /etc/patroni/etcd/client.crt
        key: /etc/patroni/etcd/client.key
        username: patroni
        password: "{{ patroni_etcd_password }}"
      restapi:
        listen: "{{ ansible_host }}:8008"
        connect_address: "{{ ansible_host }}:8008"
      bootstrap:
        dcs:
          # The primary keeps running without etcd as long as it reaches all replicas.
          failsafe_mode: true
        initdb:
          - encoding: UTF8
          - data-checksums
      postgresql:
        listen: "{{ ansible_host }},127.0.0.1:5432"
        connect_address: "{{ ansible_host }}:5432"
        data_dir: /var/lib/postgresql/{{ postgresql_version }}/patroni
        bin_dir: /usr/lib/postgresql/{{ postgresql_version }}/bin
        authentication:
          superuser: {username: postgres, password: "{{ postgresql_password }}"}
          replication: {username: replicator, password: "{{ postgresql_replication_password }}"}
        pg_hba:
          - local all all peer
          - host all all all scram-sha-256
          - host replication replicator all scram-sha-256
  tasks:
    - name: Create the directory for settings of Debian's packages
      ansible.builtin.file:
        path: /etc/postgresql-common/createcluster.d
        state: directory
        mode: "0755"

    - name: Leave it to Patroni to create the database cluster
      ansible.builtin.copy:
        dest: /etc/postgresql-common/createcluster.d/patroni.conf
        content: "create_main_cluster = false\n"
        mode: "0644"

    - name: Install PostgreSQL, and Debian's Patroni for its unit and its libraries
      ansible.builtin.apt:
        name: [patroni, postgresql, python3-etcd, python3-packaging, python3-venv]
        install_recommends: false
        update_cache: true

    - name: Install a Patroni that logs in to etcd again
      ansible.builtin.pip:
        name: patroni=={{ patroni_version }}
        virtualenv: /opt/patroni
        virtualenv_command: python3 -m venv
        virtualenv_site_packages: true
        extra_args: --no-deps

    - name: Put its patronictl on the PATH
      ansible.builtin.file:
        path: /usr/local/bin/patronictl
        src: /opt/patroni/bin/patronictl
        state: link
        force: "{{ ansible_check_mode }}"

    - name: Create the directory for drop-ins of Patroni's unit
      ansible.builtin.file:
        path: /etc/systemd/system/patroni.service.d
        state: directory
        mode: "0755"

    - name: Let the unit run that Patroni
      ansible.builtin.copy:
        dest: /etc/systemd/system/patroni.service.d/version.conf
        content: |
          [Service]
          ExecStart=
          ExecStart=/opt/patroni/bin/patroni /etc/patroni/config.yml
        mode: "0644"

    - name: Give Patroni a certificate for etcd
      quorum.etcd.client_certificate:
        authority: "{{ inventory_dir }}/.etcd/pki/etcd"
        path: /etc/patroni/etcd
        owner: postgres

    - name: Configure Patroni
      ansible.builtin.copy:
        dest: /etc/patroni/config.yml
        content: "{{ patroni | to_nice_yaml }}"
        owner: postgres
        mode: "0600"
      diff: false
      notify: Reload Patroni

    - name: Start Patroni
      ansible.builtin.systemd_service:
        name: patroni
        state: started
        enabled: true
        daemon_reload: true
      register: patroni_start

  handlers:
    - name: Reload Patroni
      ansible.builtin.service:
        name: patroni
        state: reloaded
      # A Patroni that is still starting would exit on the signal.
      when: not patroni_start.changed
