# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Parameter: __etcd_packages_for, an entry of __etcd_packages.
- name: Install packages with apt
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/apt.yml"
  vars:
    __etcd_apt_packages: "{{ __etcd_family_packages[__etcd_packages_for] }}"
  when: __etcd_observed.server.system.os_family == 'Debian'

- name: Install packages
  ansible.builtin.package:
    name: "{{ __etcd_family_packages[__etcd_packages_for] }}"
  register: __etcd_task
  when: __etcd_observed.server.system.os_family != 'Debian'
