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
