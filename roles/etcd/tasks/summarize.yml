# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs in an always section. A task that can fail registers its result, as __etcd_task if nothing else reads it, so
# that the summary can name the cause.
- name: Summarize the run
  quorum.etcd.summary:
    operation: "{{ __etcd_operation | default('converge') }}"
    dns: "{{ __etcd_dns_summary | default(omit) }}"
  register: __etcd_summary
  run_once: true
