# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __proxy_facts

- name: Validate the variables
  quorum.etcd.validate:
  register: __proxy_task

- name: Read the version of the existing proxy
  ansible.builtin.slurp:
    src: /etc/systemd/system/{{ proxy_service }}.service
  register: __proxy_unit
  failed_when: false
  when:
    - not proxy_version
    - proxy_state == 'started'

- name: Unpack the release
  quorum.etcd.release:
    version: "{{ __proxy_version }}"
    dest: "{{ proxy_release_path }}"
    sources: "{{ proxy_release_sources | quorum.etcd.typed('list') }}"
    passwords_from: "{{ __proxy_passwords_from | default([]) }}"
    checksums: "{{ proxy_release_checksums | quorum.etcd.typed('dict') }}"
    cache: "{{ proxy_release_cache | default(omit, true) }}"
  register: __proxy_task
  when:
    - proxy_state == 'started'
    - proxy_install == 'release'

- name: Read the proxy's CA files and revocation list
  ansible.builtin.slurp:
    src: "{{ item }}"
  loop: "{{ __proxy_trust_files }}"
  register: __proxy_trust
  failed_when: false
  no_log: true  # a CA file may also contain a private key
  when: __proxy_checks_clients | bool

- name: Install the cluster's revocation list
  quorum.etcd.proxy_revocations:
    step: install
    directory: "{{ __proxy_revocations_dir }}"
    own_list: "{{ __proxy_own_list }}"
    files: "{{ __proxy_trust.results }}"
  register: __proxy_revocations
  when: __proxy_checks_clients | bool

- name: Run the proxy
  quorum.etcd.proxy:
    service: "{{ proxy_service }}"
    unit: "{{ lookup('ansible.builtin.template', 'systemd.j2') if proxy_state == 'started' else omit }}"
    listen_address: "{{ proxy_listen_address }}"
    port: "{{ proxy_port }}"
    state: "{{ proxy_state }}"
    allow_anonymous_clients: "{{ proxy_allow_anonymous_clients }}"
    allow_shared_cache: "{{ proxy_allow_shared_cache }}"
    timeout: "{{ proxy_start_timeout }}"
  register: __proxy_task

- name: Record which certificates the proxy rejects
  quorum.etcd.proxy_revocations:
    step: record
    service: "{{ proxy_service }}"
    authorities: "{{ __proxy_revocations.authorities | default([]) }}"
    serial_numbers: "{{ __proxy_revocations.serial_numbers | default([]) }}"
  register: __proxy_task
  when:
    - __proxy_is_own_play | bool
    - __proxy_checks_clients | bool or __proxy_task is changed

- name: Remove the revocation list
  ansible.builtin.file:
    path: "{{ __proxy_revocations_dir }}"
    state: absent
  register: __proxy_task
  when: proxy_state == 'absent'
