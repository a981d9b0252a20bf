# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A condition around the role was false for the first host of the play, so Ansible skipped the run_once planning task
# for all hosts. Only hosts that run the role include this file, so the task is not skipped here.
- name: Plan the cluster
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/plan.yml"
