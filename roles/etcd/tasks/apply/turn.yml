# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "{{ __etcd_next.title }}"
  quorum.etcd.turn:
  register: __etcd_result
  # Skips a switchover in check mode: the run has not opened the ports at which the module queries the standby members,
  # and the plan has already checked those members.
  when:
    - not ansible_check_mode or __etcd_step.action | default('') != 'switchover'
