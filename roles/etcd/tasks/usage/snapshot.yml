# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the names of the variables
  quorum.etcd.validate:
    names_only: true

- name: Read the snapshot
  quorum.etcd.usage_info:
    snapshot: "{{ etcd_usage_snapshot | expanduser | realpath }}"
  register: __etcd_usage

- name: Show what fills the snapshot
  quorum.etcd.show:
    text: "{{ etcd_usage_snapshot }}: {{ __etcd_usage.msg }}"
