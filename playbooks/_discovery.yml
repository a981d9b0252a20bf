# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The discovery service is an etcd cluster of its own, which is bootstrapped statically and has no TLS.

# Ansible ends the playbook if a play loses all its hosts. This play also has the members, which do nothing here, so
# that the run reaches the clusters even if the whole service is unreachable.
- name: Observe discovery services
  hosts: "{{ query('quorum.etcd.site', 'discovery_hosts') + query('quorum.etcd.site', 'members_if_discovery') }}"
  gather_facts: false
  tags: install
  tasks:
    - name: Observe the discovery service
      ansible.builtin.include_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
        tasks_from: observe
        # The next play repeats a failed observation, and reports the failure.
        apply:
          ignore_errors: true
          vars:
            __etcd_is_preliminary: true
            __etcd_defers_failure: true
      vars: &service
        __etcd_hosts: "{{ groups['etcd_discovery'] }}"
        __etcd_other_hosts: "{{ groups['etcd'] | default([]) }}"
        __etcd_discovery_hosts: "{{ groups['etcd_discovery'] }}"
        __etcd_bootstrap: static
        __etcd_tls: false
        __etcd_installs_client: true
      when: inventory_hostname in groups['etcd_discovery']

- name: Manage discovery services
  hosts: "{{ query('quorum.etcd.site', 'discovery_hosts') }}"
  gather_facts: false
  tags: install
  tasks:
    - name: Converge the discovery service
      ansible.builtin.import_role:
        name: quorum.etcd.etcd
        rolespec_validate: false
      vars:
        <<: *service
        __etcd_reuses_observation: true
