# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run an etcd proxy on non-members
  ansible.builtin.include_role:
    name: quorum.etcd.proxy
    rolespec_validate: false
  vars:
    __etcd_proxy: "{{ __etcd_plan.tasks.run_proxy.options }}"
    proxy_service: "{{ __etcd_proxy.service }}"
    proxy_kind: "{{ __etcd_plan.spec.proxy_kind }}"
    proxy_allow_shared_cache: true  # the plan has checked etcd_proxy_allow_shared_cache
    proxy_endpoints: "{{ __etcd_proxy.endpoints }}"
    __proxy_certificates: "{{ __etcd_proxy.certificates }}"
    proxy_listen_address: "{{ __etcd_proxy.listen_address }}"
    proxy_port: "{{ __etcd_plan.spec.client_port }}"
    proxy_advertise_url: "{{ __etcd_proxy['tls_url' if proxy_server_cert else 'url'] }}"
    proxy_version: "{{ __etcd_plan.desired.version }}"
    proxy_install: "{{ __etcd_proxy.install }}"
    proxy_release_sources: "{{ __etcd_plan.spec.release_sources }}"
    __proxy_passwords_from: "{{ etcd_release_sources | quorum.etcd.typed('list') }}"
    proxy_release_checksums: "{{ __etcd_plan.spec.release_checksums }}"
    proxy_release_cache: "{{ __etcd_plan.spec.release_cache }}"
    proxy_release_path: "{{ __etcd_proxy.release_path }}"
  when: "'run_proxy' in __etcd_due_tasks"
