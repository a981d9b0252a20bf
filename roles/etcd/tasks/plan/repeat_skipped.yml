# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A condition around the role was false for the first host of the play, so Ansible skipped the run_once planning task
# and the summary for all hosts. Only hosts that run the role include this file, so these tasks are not skipped here.
- name: Plan the cluster, and apply the plan
  block:
    - name: Repeat the skipped planning
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/plan.yml"
  always:
    - name: Summarize the run
      ansible.builtin.import_tasks: ../summarize.yml
      when: __etcd_operation | default('') != 'usage'
