# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Destroy the clusters
  vars:
    __etcd_operation: destroy
  block:
    - name: Observe, plan and apply
      ansible.builtin.import_tasks: converge.yml

    - name: Record the destroyed clusters on the controller
      quorum.etcd.record_destruction:
        hosts: "{{ __etcd_hosts }}"
      register: __etcd_task
      run_once: true
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: summarize.yml
