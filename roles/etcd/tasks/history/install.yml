# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A reinstalled host has neither etcd nor restic. After a downgrade, a host may lack the release that wrote the WAL.
- name: Observe the host
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/observe.yml"

- name: Install the release
  ansible.builtin.include_tasks: >-
    {{ role_path }}/tasks/install/{{ 'release' if __etcd_installed.release is match('/') else 'image' }}.yml
  vars:
    __etcd_wanted_version: "{{ __etcd_history.needs.version | default(__etcd_observed.spec.version) }}"
    __etcd_installed:
      version: "{{ __etcd_wanted_version }}"
      release: "{{ __etcd_history.needs.release | default('/opt/etcd/' ~ __etcd_wanted_version) }}"
    __etcd_plan:
      spec: "{{ __etcd_observed.spec }}"
      desired:
        version: "{{ __etcd_observed.spec.version }}"

- name: Install restic
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/restic.yml"
  when: __etcd_restic | length > 0

- name: Read the WAL archive with the installed binaries
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/history/read.yml"
  vars:
    __etcd_reading_programs: >-
      {{ '' if __etcd_history.needs.release is defined else '/opt/etcd/' ~ __etcd_observed.spec.version }}
