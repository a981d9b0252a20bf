# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Podman's bridge network needs programs that its package only recommends.
- name: Test Podman's bridge network
  ansible.builtin.command:
    cmd: >-
      podman run --rm --network=bridge --publish=127.0.0.1::2379 --read-only --log-driver=none --pull=never
      --env=ETCD_UNSUPPORTED_ARCH=arm64 --entrypoint=etcd {{ __etcd_plan.desired.release | quote }} --version
  register: __etcd_bridge_test
  changed_when: false
  failed_when: false
  when: "'prepare_bridge' in __etcd_due_tasks"

- name: Install the packages for the bridge network
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/install/engine.yml"
  when: __etcd_bridge_test.rc | default(0) != 0
