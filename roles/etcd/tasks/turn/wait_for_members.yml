# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Wait for the server
  quorum.etcd.turn:
    phase: wait
  register: __etcd_waited
  when: __etcd_step.two_phase

- name: Wait for a quorum
  quorum.etcd.turn:
    phase: wait
    last: true
  register: __etcd_awaited_quorum
  when: (__etcd_waited if __etcd_step.two_phase else __etcd_result).waiting | default(false)
