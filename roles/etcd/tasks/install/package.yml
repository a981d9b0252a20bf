# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check for an existing etcd.service
  ansible.builtin.systemd_service:
    name: etcd.service
  register: __etcd_packaged
  when: not __etcd_takes_its_name

# The package would start its own cluster, and later restart it without a quorum check. An existing unit is not masked,
# because it belongs to another instance or an earlier installation that must keep running.
- name: Mask the package's service
  ansible.builtin.systemd_service:
    name: etcd.service
    masked: true
  register: __etcd_task
  when:
    - not __etcd_takes_its_name
    - __etcd_packaged.status.LoadState | default('not-found') == 'not-found'

- name: Install the distribution's packages
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/apt.yml"
  vars:
    __etcd_apt_packages: "{{ __etcd_family_packages.etcd }}"
    __etcd_policy_rc_d: 101
    # The apt module writes the policy to a file on the machine and restores that file afterwards, so two instances on
    # the same machine must not install at the same time.
    __etcd_machines: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__etcd_observed.server', 'defined')
      | map(attribute='__etcd_observed.server.system.hostname') }}
    __etcd_here: "{{ __etcd_machines | select('eq', __etcd_observed.server.system.hostname) }}"
    __etcd_throttle: "{{ 1 if __etcd_here | length > 1 else 0 }}"

# The package enables an existing unit of this name.
- name: Keep the existing etcd.service disabled
  ansible.builtin.systemd_service:
    name: etcd.service
    enabled: false
  register: __etcd_task
  when:
    - not __etcd_takes_its_name
    - __etcd_packaged.status.UnitFileState | default('') == 'disabled'
