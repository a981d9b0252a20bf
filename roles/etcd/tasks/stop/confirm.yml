# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the status of the clusters
  quorum.etcd.status:
    hosts: "{{ __etcd_hosts }}"
  register: __etcd_status
  run_once: true

# The members outside the limit were not observed. If this check fails, the quorum is unknown, and the run asks.
- name: Check the health of all members
  quorum.etcd.cluster_info:
    endpoints: ["{{ __etcd_observed.server.local.endpoint }}"]
    ca_path: "{{ etcd_connect_ca_path or __etcd_client_files.ETCDCTL_CACERT | default(omit, true) }}"
    client_cert: "{{ etcd_connect_client_cert or __etcd_client_files.ETCDCTL_CERT | default(omit, true) }}"
    client_key: "{{ etcd_connect_client_key or __etcd_client_files.ETCDCTL_KEY | default(omit, true) }}"
    user: "{{ __etcd_user | default(omit, true) }}"
    password: "{{ etcd_auth_password if __etcd_user else omit }}"
  vars:
    # A server that is not adopted yet has no files for clients. The check then presents the server's certificate.
    __etcd_client_files: "{{ __etcd_observed.server.files.client_files or __etcd_server_files }}"
    __etcd_server_files:
      ETCDCTL_CACERT: "{{ __etcd_observed.server.process.environment.ETCD_TRUSTED_CA_FILE | default('') }}"
      ETCDCTL_CERT: "{{ __etcd_observed.server.process.environment.ETCD_CERT_FILE | default('') }}"
      ETCDCTL_KEY: "{{ __etcd_observed.server.process.environment.ETCD_KEY_FILE | default('') }}"
  register: __etcd_health
  failed_when: false
  when:
    - ansible_limit is defined
    - __etcd_observed.server.local is mapping

- name: Find the leaders, and decide whether the stop needs a confirmation
  quorum.etcd.stop_plan:
    status: __etcd_status
    health: __etcd_health
  register: __etcd_stop
  run_once: true

- name: Ask for confirmation to stop serving clients
  ansible.builtin.pause:
    prompt: >-
      {{ __etcd_stop.consequence }} Clients are not served until you run quorum.etcd.site again. Type yes to continue
  register: __etcd_answer
  run_once: true
  when: __etcd_stop.needs_confirmation

- name: Refuse to stop serving clients without a confirmation
  ansible.builtin.fail:
    msg: >-
      Nothing was stopped. {{ __etcd_stop.consequence }} Confirm it with -e etcd_stop=true, or use --limit to stop only
      members that the quorum does not need.
  register: __etcd_task
  run_once: true
  when:
    - __etcd_stop.needs_confirmation
    - __etcd_answer.user_input | default('') | trim | lower != 'yes'
