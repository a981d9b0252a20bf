# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Includes bootstrap/static.yml, bootstrap/discovery.yml or bootstrap/dns.yml, as the host's step says. A host with
# another kind of step in the same turn needs no service to find its peers, and takes the turn with the static members.
- name: Bootstrap the new cluster
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/bootstrap/{{ __etcd_method }}.yml"
  register: __etcd_reached_bootstrap  # for the summary
  vars:
    __etcd_method: "{{ __etcd_step.bootstrap_method | default('static', true) }}"
