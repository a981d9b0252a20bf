# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The collection chooses the release of a new cluster without etcd_version, and the intermediate releases of an upgrade.
# A mirror may lack the recommended releases, so the plan first needs to know what the sources have.
- name: Look for the releases in the sources
  quorum.etcd.find_releases:
    releases: "{{ __etcd_plans.release_questions[inventory_hostname] }}"
    deployment: "{{ __etcd_observed.spec.deployment }}"
    passwords_from: "{{ etcd_release_sources | quorum.etcd.typed('list') }}"
    checksums: "{{ __etcd_observed.spec.release_checksums }}"
    cache: "{{ __etcd_observed.spec.release_cache }}"
    registries: "{{ etcd_image_registries | quorum.etcd.typed('dict') }}"
  check_mode: true
  register: __etcd_found_releases
  when: inventory_hostname in __etcd_plans.release_questions

- name: Plan with the available releases
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/plan.yml"
  vars:
    __etcd_completed_preparations: "{{ __etcd_plans.completed_preparations + ['find_releases'] }}"
