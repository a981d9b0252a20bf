# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The members find each other through SRV records, which the role dnsmasq or your own nameservers serve. In check mode,
# the records may not exist yet.
- name: Check DNS on this host
  when: not ansible_check_mode
  block:
    - name: Install dnspython
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/packages.yml"
      vars:
        __etcd_packages_for: dnspython
      when: __etcd_plan.installs_dnspython

    # If one host cannot resolve one record, etcd silently forms a smaller cluster.
    - name: Verify the SRV records on this host
      quorum.etcd.srv_info:
        domain: "{{ __etcd_plan.spec.dns_domain }}"
        service_name: "{{ __etcd_plan.spec.dns_service_name }}"
        own_url: "{{ __etcd_plan.desired.peer_urls | first }}"
        expected: "{{ __etcd_plan.expected }}"
        require_client_records: false  # some sites omit these records on purpose
        resolvers: "{{ (__etcd_in_container and __etcd_plan.spec.container_nameservers) | default(omit, true) }}"
        wait: true
        wait_timeout: "{{ __etcd_plan.spec.dns_timeout }}"
      register: __etcd_task

- name: Start the members
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/apply/turn_together.yml"
