# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Includes release.yml, package.yml, existing.yml or image.yml for each version of an upgrade, so that every host has
# all the releases it needs before the first restart.
- name: Install the release
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/{{ __etcd_installs[__etcd_plan.spec.deployment] }}.yml"
  loop: "{{ __etcd_plan.tasks.install.options.releases if 'install' in __etcd_due_tasks else [] }}"
  loop_control:
    loop_var: __etcd_installed
    label: "{{ __etcd_installed.version }}"
  vars:
    __etcd_checks_host: "{{ __etcd_plan.tasks.verify_ports.is_combined | default(false) }}"
