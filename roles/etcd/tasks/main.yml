# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Reports tags that would skip the tasks below. This task only runs with --tags or --skip-tags.
- name: Validate the tags and variables
  quorum.etcd.validate:
    required_tag: install
  tags: "{{ 'never' if ansible_run_tags | list == ['all'] and not ansible_skip_tags else 'always' }}"

- name: Observe the host
  tags: install
  ansible.builtin.import_tasks: observe.yml
  vars:
    __etcd_installs_client: true

# With --tags install, the plan has no turns.
- name: Plan the cluster
  tags: install
  ansible.builtin.import_tasks: plan.yml
  vars:
    __etcd_installs_client: true
