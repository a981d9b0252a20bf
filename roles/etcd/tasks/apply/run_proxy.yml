# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run an etcd proxy on non-members
  ansible.builtin.include_role:
    name: quorum.etcd.proxy
    rolespec_validate: false
  vars:
    proxy_service: "{{ __etcd_proxy }}"
    proxy_kind: "{{ __etcd_plan.spec.proxy_kind }}"
    proxy_endpoints: "{{ __etcd_plan.proxy_endpoints }}"
    __proxy_certificates: "{{ __etcd_proxy_certificates }}"
    proxy_listen_address: "{{ __etcd_published }}"
    proxy_port: "{{ __etcd_plan.spec.client_port }}"
    proxy_advertise_url: "{{ __etcd_proxy_url }}"
    proxy_version: "{{ __etcd_plan.desired.version }}"
    proxy_install: "{{ 'release' if __etcd_in_container else __etcd_plan.spec.install }}"
    proxy_release_sources: "{{ __etcd_plan.spec.release_sources }}"
    __proxy_passwords_from: "{{ etcd_release_sources | quorum.etcd.typed('list') }}"
    proxy_release_checksums: "{{ __etcd_plan.spec.release_checksums }}"
    proxy_release_cache: "{{ __etcd_plan.spec.release_cache }}"
    proxy_release_path: >-
      {{ '/opt/etcd/' ~ __etcd_plan.desired.version if __etcd_in_container else __etcd_plan.desired.release }}
  when:
    - __etcd_plan.proxy
    - not __etcd_plans_again
