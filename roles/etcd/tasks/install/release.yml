# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the CA certificates that the download needs
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/apt.yml"
  vars:
    __etcd_apt_packages: "{{ __etcd_plan.spec.packages.trust_store }}"
  when: "'trust_store' in __etcd_plan.spec.packages"

# Downloads the release archive, verifies its checksum, and unpacks it into etcd_release_dir/VERSION, which is
# /opt/etcd/VERSION by default. On a new member, the module also creates the private keys, for which the first turn
# installs the certificates. In a new cluster, the module first makes the tests of apply/verify_ports.yml.
- name: >-
    {{ 'Verify that the members reach each other, test the disk, and unpack the release'
    if __etcd_checks_host | default(false) else 'Unpack the release' }}
  quorum.etcd.release:
    version: "{{ __etcd_installed.version }}"
    dest: "{{ __etcd_installed.release }}"
    owner: "{{ __etcd_plan.spec.user }}"
    sources: "{{ __etcd_installed.sources | default(__etcd_plan.spec.release_sources) }}"
    passwords_from: "{{ etcd_release_sources | quorum.etcd.typed('list') }}"
    checksums: "{{ __etcd_plan.spec.release_checksums }}"
    cache: "{{ __etcd_plan.spec.release_cache | default(omit, true) }}"
    internal:
      host_check: >-
        {{ dict(__etcd_plan.tasks.verify_ports.options, host=inventory_hostname)
        if __etcd_checks_host | default(false) else {} }}
      keys: "{{ __etcd_plan.keys_with_release | default({}) }}"
  register: __etcd_unpacked
  when: not (ansible_check_mode and 'trust_store' in __etcd_plan.spec.packages)
