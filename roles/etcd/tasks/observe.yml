# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather the facts that the variables use
  quorum.etcd.needed_facts:
  register: __etcd_facts

- name: Observe the host
  quorum.etcd.observe:
    spec: __etcd_spec
    operation: "{{ __etcd_operation | default('converge') }}"
    validated: "{{ __etcd_again | default(false) }}"
    preliminary: "{{ __etcd_is_preliminary | default(false) }}"
    reuse: "{{ __etcd_reuses_observation | default(false) }}"
    defers_failure: "{{ __etcd_defers_failure | default(false) }}"
    for_status: "{{ __etcd_for_status | default(false) }}"
    installs_client: "{{ __etcd_installs_client | default(false) }}"
    # Only a convergence manages users: the main entry point, and the later rounds of operations such as a restore.
    reads_users: "{{ __etcd_installs_client | default(false) or __etcd_again | default(false) }}"
    users_fallback: "{{ __etcd_users_fallback | default(omit) }}"
    # An unreachable host must be reported as unreachable, even if this variable lacks its facts.
    restic: "{{ omit if __etcd_facts.connection_error is defined else __etcd_restic }}"
    password: "{{ etcd_auth_password | default(omit, true) }}"
    new_password: "{{ etcd_auth_new_password | default(omit, true) }}"
  register: __etcd_observed
