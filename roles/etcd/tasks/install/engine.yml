# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the engine with apt
  when: __etcd_observed.server.system.os_family == 'Debian'
  block:
    # A new machine has no package lists. One unreachable repository does not have to prevent the installation.
    - name: Update the package cache
      ansible.builtin.apt:
        update_cache: true
        install_recommends: false
        lock_timeout: 300
      register: __etcd_task
      failed_when: false

    # D-Bus comes before Podman, because a repeated run skips this file if Podman exists.
    - name: Install D-Bus, through which Podman creates control groups
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/apt.yml"
      vars:
        __etcd_apt_packages: [dbus]
      when: __etcd_plan.spec.deployment == 'podman'

    # The package leaves this to the next boot.
    - name: Start D-Bus
      ansible.builtin.systemd_service:
        name: dbus.socket
        state: started
      register: __etcd_task
      when:
        - __etcd_plan.spec.deployment == 'podman'
        - not ansible_check_mode

    # The module apt fails for a package that the host's release does not have.
    - name: List the engine's additional packages that the host offers
      ansible.builtin.command:
        argv: "{{ ['apt-cache', 'madison'] + __etcd_engine_additions[__etcd_plan.spec.deployment] }}"
      register: __etcd_offered
      changed_when: false

    - name: Install the engine and its additional packages
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/apt.yml"
      vars:
        __etcd_apt_packages: >-
          {{ __etcd_family_packages[__etcd_plan.spec.deployment]
          + __etcd_offered.stdout_lines | select('search', 'Packages$') | map('split') | map('first') | unique | list }}

- name: Install the engine with another package manager
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/packages.yml"
  vars:
    __etcd_packages_for: "{{ __etcd_plan.spec.deployment }}"
  when: __etcd_observed.server.system.os_family != 'Debian'
