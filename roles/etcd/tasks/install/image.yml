# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Pull the image
  quorum.etcd.image: &image
    engine: "{{ __etcd_plan.spec.deployment }}"
    name: "{{ __etcd_installed.release }}"
    sources: >-
      {{ __etcd_installed.sources | default(__etcd_plan.spec.image_sources
      | map('replace', __etcd_plan.desired.version, __etcd_installed.version) | list) }}
    registries: "{{ etcd_image_registries | quorum.etcd.typed('dict') }}"
    version: "{{ __etcd_installed.version }}"
    timeout: "{{ __etcd_plan.spec.image_timeout }}"
  register: __etcd_pulled
  failed_when:
    - __etcd_pulled is failed
    - __etcd_pulled.missing is not defined or not __etcd_plan.spec.engine_install

# An engine that works may come from another source. apt would replace that engine, and stop all of its containers.
- name: Install the container engine
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/engine.yml"
  when: __etcd_pulled.missing is defined

- name: Pull the image with the installed engine
  quorum.etcd.image: *image
  register: __etcd_task
  when: __etcd_pulled.missing is defined
